/** The queries of arrays, which a server loads with the first. */
export { replyMatches } from './reply-matches.ts'
export { replyTotal } from './reply-total.ts'
