/** The levels of group.version. 0: classic groups only. 1: consumer groups (KIP-848). */

/** New clusters begin with it. */
export const GROUP_VERSION = 1
