/** The limits of documents and paths, which docs/types/json.md states, and the error for a bad request. */

/** Thrown before anything has changed. The message is the error reply. */
export class JsonError extends Error {}

/** Objects and arrays inside each other. */
export const DEPTH_MAX = 128
/** For files and a primary's stream: Redis has not always had a limit. */
export const LOADED_DEPTH_MAX = 1024
export const DOCUMENT_BYTES_MAX: number = 256 * 2 ** 20
export const REPLY_BYTES_MAX: number = 512 * 2 ** 20
export const PATH_BYTES_MAX: number = 64 * 1024
export const MATCHES_MAX = 4_000_000
export const CONCAT_BYTES_MAX: number = 64 * 2 ** 20
export const PATTERN_BYTES_MAX = 1024

/** The part of `workAllowed` that a command has only once, however many documents it names. */
export const SPARE_WORK: number = 2 ** 25

/** The work that a command may spend on a document, in bytes that are looked at. */
export function workAllowed(documentBytes: number): number {
  return SPARE_WORK + 16 * documentBytes
}

export function tooDeep(): JsonError {
  return new JsonError(`ERR recursion limit exceeded: a document may be ${DEPTH_MAX} levels deep`)
}

export function tooLarge(): JsonError {
  return new JsonError(`ERR a JSON document may have at most ${DOCUMENT_BYTES_MAX} bytes`)
}

export function tooManyMatches(): JsonError {
  return new JsonError(`ERR a path may match at most ${MATCHES_MAX} values`)
}

export function tooMuchWork(): JsonError {
  return new JsonError('ERR the path takes too much work: give it fewer wildcards, descents or filters')
}
