/** The versions of Redis that Holdfast gives as its own. */

/** For clients, which choose their commands by it: the newest whose commands on data all exist here. */
export const REDIS_VERSION = '8.8.0'

/** The last that Redis and Valkey share. Files name it as their writer, and scripts as Valkey's version. */
export const COMMON_VERSION = '7.2.4'
