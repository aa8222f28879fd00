/** What a proxy and a server agree on; docs/internals/proxy.md describes the conversation. */

/** Each side names its version, and refuses an earlier one. */
export const PROXY_VERSION = 4

/** The largest reply that a primary records, and that a proxy holds back until it is complete. Bytes. */
export const RECORDED_REPLY_MAX: number = 32 << 20
/** The most bytes of large replies in the answer to PROXY ATTACH. */
export const RECOVERED_BYTES_MAX: number = 2 * RECORDED_REPLY_MAX

/** The length of a session's secret. */
export const SECRET_CHARS = 32

/** The argument of PROXY ATTACH, as JSON. Texts hold bytes, as Latin-1. */
export interface Attachment {
  readonly version: number
  /** The proxy's `deployment-id`, if it has one. */
  readonly deployment?: string | undefined
  /** In a cluster: the ID of the shard that the session belongs to. */
  readonly shard?: string | undefined
  /** The proxy routes a database other than 0 to its slot. */
  readonly knowsDatabases?: boolean | undefined
  /** Whoever knows it owns the session. Logs and files have only its hash. */
  readonly secret: string
  /** Stands for the session in the busy signal; 0 for none. */
  readonly tag: number
  /** Counts the session's connections, so that a late request cannot replace a newer one. */
  readonly attempt: number
  /** The proxy's own login, without which `addr`, `clientId` and `names` are not believed. */
  readonly user: string
  readonly password: string
  readonly addr: string
  /** Where the client has reached the proxy; believed like `addr`. Proxies of 0.7.0 leave it out. */
  readonly laddr?: string
  /** The CLIENT ID that it has had so far, or 0. */
  readonly clientId: number
  /** Those in the client's certificate, by the values of `tls-auth-clients-user`. */
  readonly names: Readonly<Record<string, readonly string[]>>
  /** Its subscriptions get only keyspace notifications; another shard sends the published messages. */
  readonly isMirror?: boolean | undefined
  /** The age of the client's login at another shard, whose password holds even if it has been removed. */
  readonly loginAgeMs?: number | undefined
  /** The age of the client's connection, unless it has had a reply about data: then it resends nothing. */
  readonly freshMs?: number | undefined
  /** The proxy acknowledges all replies when the session goes quiet. Those of 0.7.0 do not. */
  readonly acksWhenQuiet?: boolean | undefined
  /** The proxy can take the session to shards (proxy-growth.ts). Those of 0.7.0 cannot. */
  readonly followsGrowth?: boolean | undefined
  /** These two can only take rights away. */
  readonly isRemote: boolean
  readonly lacksCertificate: boolean
  /** The resume token that the server gave to the last attachment; '' if it did not record. */
  readonly ticket: string
  /** The history and offset of its last write that was answered without a quorum; '' and 0 for none. */
  readonly wroteIn: string
  readonly wroteTo: number
  /** Only servers of 0.7.0 read it. Without it they would never repeat a PUBLISH in a cluster. */
  readonly lastVersion: number
  /** The number of requests whose replies the proxy has. */
  readonly answered: number
  /** The commands that may have run since, in lower case, each with the number of its last request. */
  readonly doubts: Readonly<Record<string, number>>
}

/** The error for a circuit while too many are on trunks without any login. */
export const CROWDED = 'TRYAGAIN Nobody has logged in on this trunk'

/** Among `doubts`: any command. */
export const ANY_COMMAND = '*'

/** The last bytes of a server that has answered all that it has run, and serves the session no longer. */
export const FAREWELL = '@holdfast-proxy moved\r\n'

/**
 * Begins a farewell, of which the rest is the error that the next request would have got. MOVED and ASK name
 * a shard's ID in place of an address.
 */
export const REDIRECT = '@redirect '

/** A proxy takes views of this size, and a node holds as much for it, whatever limits its clients have. */
export const WATCH_BYTES_MAX: number = 4 << 20

/** A line that is no reply: a write waits until the proxy says that it has all replies before this. */
export const WANTS_ACK = '@ack\r\n'
/** Begins a line with `<wroteIn>:<wroteTo>`. The first is left out if it is as before. */
export const WROTE = '@wrote '
/** The replies between this line and the next `WROTE` may be those of such writes. */
export const MAY_WRITE = '@w\r\n'
/** Begins a line that is no reply. It has the IDs after which a blocked XREAD reads, `$` resolved. */
export const READS_AFTER = '@after '
/** After these commands a server's bytes may not be RESP, so that such a line could not be found. */
export const REPLICATES: RegExp = /^(replconf|p?sync)$/i
