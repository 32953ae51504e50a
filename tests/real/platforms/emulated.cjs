// Linux cannot start the Node of another processor by itself, so child processes need the emulator, too.
process.execPath = require('node:path').join(__dirname, 'emulated-node')
require('node:assert').equal(process.arch, 'arm64')
