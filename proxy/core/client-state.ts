/** What a client has set on its connection, as far as the replies show, and how to set it on another. */
import { type Args, keywordOf } from '../../shared/resp/args.ts'
import type { Words } from '../../shared/resp/request.ts'
import { INVALIDATIONS } from '../../shared/tracking/messages.ts'
import { Holdings } from './holdings.ts'
import type { Notable } from './notable.ts'
import { RedissonWatch } from './redisson.ts'

/** The most that is kept of a client's scripts; the oldest go first. */
const SCRIPTS_MAX = 256
const SCRIPT_BYTES_MAX = 1 << 20
const SWITCHES = ['SETNAME', 'NO-EVICT', 'NO-TOUCH', 'QUORUM', 'IMPORT-SOURCE']
const BEYOND_HANDSHAKE = ['AUTH', 'HELLO', 'SELECT', 'WATCH', 'HIMPORT']
/** Precedes the name of a fieldset among the settings. */
const FIELDSET = 'HIMPORT '
const SURVIVES_RESET = /^(LIB-|CAPA)/

export class ClientState {
  readonly holdings: Holdings
  isResp3 = false
  readonly redisson: RedissonWatch
  isWatching = false
  subscribed = 0
  /** The selected database. */
  db = 0
  /** Another connection has named it in CLIENT TRACKING REDIRECT. */
  isBound = false
  /** It has sent CLIENT QUORUM OFF at some time. */
  hasOptedOut = false
  /** It has sent CLIENT QUORUM ON at some time. */
  hasOptedIn = false
  /** The sources that it has sent, and now takes for cached. */
  readonly scripts: Set<string> = new Set()
  /** When it has last given a password, monotonic ms. */
  loggedInAt = 0
  /** Since when it has had subscriptions without a break. */
  subscribedAt = 0
  /**
   * Set by CLIENT MAINT_NOTIFICATIONS. It `isAsItBegan` until it logs in again, selects a database or watches
   * a key.
   */
  notices: { readonly needsAddress: boolean; isAsItBegan: boolean } | null = null
  private readonly now: () => number
  private scriptBytes = 0
  private login: Words | null = null
  private readonly settings = new Map<string, Words>()
  /** The last CLIENT TRACKING ON without a PREFIX, and one with all prefixes so far. */
  private readonly tracking = new Map<boolean, readonly string[]>()
  /** The last CLIENT CACHING, which applies to the next request. */
  private caching: Notable | null = null
  /** The names, by the command that subscribes. */
  private readonly subscriptions = new Map<string, Set<string>>()

  constructor(now: () => number) {
    this.now = now
    this.holdings = new Holdings(now)
    this.redisson = new RedissonWatch(this, now)
  }

  get hasLogin(): boolean {
    return this.login !== null
  }

  /** The user of its last login, or ''. */
  get user(): string {
    return this.login === null ? '' : this.login.length > 2 ? String(this.login[1]) : 'default'
  }

  /** The name that CLIENT SETINFO has given, or ''. */
  get library(): string {
    return String(this.settings.get('LIB-NAME')?.[3] ?? '')
  }

  get isTracking(): boolean {
    return this.tracking.size > 0
  }

  /** Whether it takes silence to mean that nothing has happened. */
  get listens(): boolean {
    return this.subscribed > 0 || this.isTracking || this.isBound
  }

  /** Tracking with REDIRECT rests on the ID of a connection, which another server does not know. */
  get isMovable(): boolean {
    if (this.isBound || this.subscriptions.get('SUBSCRIBE')?.has(INVALIDATIONS)) return false
    return ![...this.tracking.values()].flat().some(word => keywordOf(word) === 'REDIRECT')
  }

  /** The requests that restore it after that many of the client's; each has one reply. */
  requests(answered: number): Words[] {
    return [
      ...this.settings.values(),
      ...(this.isResp3 ? [['HELLO', '3']] : []),
      ...this.tracking.values(),
      ...[...this.subscriptions].flatMap(([verb, names]) => [...names].map(name => [verb, name])),
      ...this.cachingAfter(answered),
    ]
  }

  /** Whether it has subscriptions other than to shard channels. */
  get hasChannelsOrPatterns(): boolean {
    return this.subscribed > (this.subscriptions.get('SSUBSCRIBE')?.size ?? 0)
  }

  hasSubscription(name: string, isPattern: boolean): boolean {
    return this.subscriptions.get(isPattern ? 'PSUBSCRIBE' : 'SUBSCRIBE')?.has(name) === true
  }

  /** The names that this command has subscribed to. */
  subscribedBy(verb: 'SUBSCRIBE' | 'PSUBSCRIBE' | 'SSUBSCRIBE'): string[] {
    return [...(this.subscriptions.get(verb) ?? [])]
  }

  /** The CLIENT CACHING that applies after that many requests, if there is one. */
  cachingAfter(answered: number): Words[] {
    return this.caching?.number === answered ? [this.caching.words] : []
  }

  /** Takes over what its client has set at other shards, but no subscription. */
  inherit(other: ClientState, withTracking: boolean): void {
    this.isResp3 = other.isResp3
    this.hasOptedIn = other.hasOptedIn
    this.hasOptedOut = other.hasOptedOut
    this.db = other.db
    this.login = other.login
    for (const [name, words] of other.settings) this.settings.set(name, words)
    if (withTracking) for (const [name, words] of other.tracking) this.tracking.set(name, words)
  }

  logins(): Words[] {
    return this.login === null ? [] : [this.login]
  }

  /** The number of replies to a request about subscriptions that succeeds. */
  confirmations({ name, words }: Notable): number {
    return words.length - 1 || this.namesOf(name).size || 1
  }

  /** The request has succeeded. */
  apply(request: Notable): void {
    const { kind, name, words } = request
    if (kind === 'subscription') this.subscribe(request)
    else if (name === 'AUTH') this.logIn(words)
    else if (name === 'HELLO') this.hello(words)
    else if (name === 'CLIENT') this.client(request)
    else if (name === 'HIMPORT') this.himport(words)
    else if (name === 'RESET') this.reset()
    else if (kind === 'setting') this.settings.set(name === 'READWRITE' ? 'READONLY' : name, words)
    else if (name.endsWith('WATCH')) this.isWatching = name === 'WATCH'
    if (name === 'SELECT') this.db = Number(words[1])
    if (BEYOND_HANDSHAKE.includes(name)) this.noteChange()
  }

  /** It has set something that a library's handshake would not set on a new connection. */
  noteChange(): void {
    if (this.notices !== null) this.notices.isAsItBegan = false
  }

  noteScript(args: Args): void {
    const { scripts } = this
    const at = args.is(0, 'SCRIPT') ? 2 : 1
    if (at === 2 && args.argc > 1 && args.is(1, 'FLUSH')) {
      scripts.clear()
      this.scriptBytes = 0
    }
    if (args.argc < 3 || (at === 2 && !args.is(1, 'LOAD')) || args.len[at]! > SCRIPT_BYTES_MAX) return
    this.keepScript(args.text(at))
  }

  keepScript(source: string): void {
    const { scripts } = this
    if (scripts.has(source)) return
    this.scriptBytes += source.length
    for (const oldest of scripts.add(source)) {
      if (scripts.size <= SCRIPTS_MAX && this.scriptBytes <= SCRIPT_BYTES_MAX) break
      scripts.delete(oldest)
      this.scriptBytes -= oldest.length
    }
  }

  private namesOf(command: string): Set<string> {
    return this.subscriptions.getOrInsertComputed(command.replace('UN', ''), () => new Set())
  }

  private subscribe({ name, words }: Notable): void {
    const names = this.namesOf(name)
    if (this.subscribed === 0) this.subscribedAt = this.now()
    this.subscribed -= names.size
    if (words.length === 1) names.clear()
    for (const each of words.slice(1)) names[name.includes('UN') ? 'delete' : 'add'](each)
    this.subscribed += names.size
  }

  private logIn(request: Words): void {
    this.login = request
    this.loggedInAt = this.now()
  }

  private hello(words: readonly string[]): void {
    if (words.length > 1) this.isResp3 = words[1] === '3'
    for (let i = 2; i < words.length; i++) {
      if (keywordOf(words[i]!) === 'AUTH') this.logIn(['AUTH', words[++i]!, words[++i]!])
      // Its user may not be allowed CLIENT SETNAME.
      else this.settings.set('SETNAME', ['HELLO', '2', 'SETNAME', words[++i]!])
    }
  }

  private client(request: Notable): void {
    const { words } = request
    const [sub = '', first = ''] = words.slice(1, 3).map(keywordOf)
    this.hasOptedOut ||= sub === 'QUORUM' && first === 'OFF'
    this.hasOptedIn ||= sub === 'QUORUM' && first === 'ON'
    this.holdings.noteClient(sub, first)
    if (SWITCHES.includes(sub) && words.length > 2) this.settings.set(sub, words)
    else if (sub === 'SETINFO') this.settings.set(first, words)
    else if (sub === 'CAPA' && words.map(keywordOf).includes('REDIRECT')) this.settings.set(sub, words)
    else if (sub === 'CACHING') this.caching = request
    else if (sub === 'TRACKING' && first === 'OFF') this.tracking.clear()
    else if (sub === 'TRACKING') this.track(words)
  }

  private himport(words: readonly string[]): void {
    const { settings } = this
    const sub = keywordOf(words[1]!)
    if (sub === 'PREPARE') settings.set(FIELDSET + words[2]!, words)
    else if (sub === 'DISCARD') settings.delete(FIELDSET + words[2]!)
    else if (sub === 'DISCARDALL')
      for (const name of settings.keys()) if (name.startsWith(FIELDSET)) settings.delete(name)
  }

  /** As on the server, the last options count, and prefixes add up. */
  private track(words: readonly string[]): void {
    const { options, prefixes } = trackingOptions(words)
    const hasPrefixes = prefixes.length > 0
    const earlier = hasPrefixes ? trackingOptions(this.tracking.get(true) ?? []).prefixes : []
    const all = [...earlier, ...prefixes].flatMap(prefix => ['PREFIX', prefix])
    this.tracking.set(hasPrefixes, [...words.slice(0, 3), ...options, ...all])
  }

  private reset(): void {
    this.isResp3 = false
    this.isWatching = false
    this.subscribed = 0
    this.db = 0
    this.login = null
    this.notices = null
    this.tracking.clear()
    this.subscriptions.clear()
    for (const name of this.settings.keys()) if (!SURVIVES_RESET.test(name)) this.settings.delete(name)
  }
}

function trackingOptions(words: readonly string[]): { options: string[]; prefixes: string[] } {
  const options = new Map<string, string[]>()
  const prefixes: string[] = []
  for (let i = 3; i < words.length; i++) {
    const word = keywordOf(words[i]!)
    if (word === 'PREFIX') prefixes.push(words[++i]!)
    else options.set(word, word === 'REDIRECT' ? [word, words[++i]!] : [word])
  }
  return { options: [...options.values()].flat(), prefixes }
}
