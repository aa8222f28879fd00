/** The channel on which sentinels exchange hellos, on each server that they monitor. */
export const HELLO_CHANNEL = '__sentinel__:hello'

/**
 * Published there by a server itself when its role or its primary has changed, so that its sentinels query it
 * at once, not with their next INFO. Redis's sentinels ignore messages without the eight fields of a hello.
 */
export const ROLE_CHANGED = 'role-changed'

/** Published there by a server that begins an orderly shutdown, so that its end is not taken for a crash. */
export const SHUTTING_DOWN = 'shutting-down'

/** Published there, with a time in ms, by a server that may not answer for so long (a very large value). */
export const SLOW_WORK = 'slow-work '

/**
 * With the run ID of a server that is working on a long command. That server publishes it on the sentinels'
 * own ports, and its replicas on their channels.
 */
export const IS_BUSY = 'busy '
/**
 * With `<tag>:<number>`, in place of that run ID: a proxy's request on which a server is stuck.
 * Sentinels pass it on to proxies as this event.
 */
export const STUCK = 'request:'
export const STUCK_EVENT = '+stuck-request'
/** A server that has not answered since is shown as busy for this long after a signal. */
export const BUSY_SHOWN_MS = 1000

/** Begins what a sentinel publishes on the channel for a server. Other sentinels skip it. */
export const FOR_SERVER = 'known-servers '
/**
 * Published there, with its down-after in ms, by a sentinel on a member of a sync set whose INFO shows
 * another.
 */
export const DOWN_AFTER: string = `${FOR_SERVER}down-after `

/** The library name of a sentinel's connections that knows quorum writes; others rule the mode out. */
export const SENTINEL_LIBRARY = 'holdfast-sentinel'
