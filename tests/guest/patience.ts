/** Raises the hang limit for the emulator. Import this before `hang.ts`, which reads it. */
process.env['SAMSA_HANG_SECONDS'] ||= '3600'
