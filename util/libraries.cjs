/**
 * Libraries that load on first use, so that a start does not pay for them.
 *
 * This file is CommonJS, because the build then puts them into its bundles, and still runs them only at the
 * call. `createRequire` would not do: browsers lack it, and under Jest it cannot load an ES module.
 */
exports.encodings = () => require('@exodus/bytes/encoding-lite.js')
exports.ipaddr = () => require('ipaddr.js')
exports.levenshtein = () => require('fastest-levenshtein')
