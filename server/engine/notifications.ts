/** Keyspace notifications: publishes changes of keys, and of the fields of hashes, to channels. */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import type { EventClass, KeyEvents, KeyNotices } from '../keyspace/key-events.ts'

/** Event classes by bit number. */
const CLASSES = 'g$lshzxetnmdoca'

/** Puts them into the log for the subscribers behind proxies. */
export interface NotificationKeeper extends Pick<KeyNotices, 'begin' | 'commit'> {
  /** Whether those subscribers get it from the log. */
  keep(channel: Uint8Array, message: Uint8Array): boolean
}

export class Notifications implements KeyNotices {
  /** Set by the engine. */
  keeper!: NotificationKeeper
  private readonly pubsub: PubSub
  private readonly events: KeyEvents
  /** The enabled classes, as bits. */
  private classes: number
  /** Which kinds of channel are enabled: `__keyspace@...`, `__keyevent@...`. */
  private toKeys: boolean
  private toEvents: boolean
  /** The letters of the enabled kinds of channel that name fields. */
  private toFields: string

  constructor(pubsub: PubSub, events: KeyEvents) {
    this.pubsub = pubsub
    this.events = events
    this.classes = 0
    this.toKeys = false
    this.toEvents = false
    this.toFields = ''
    events.notices = this
  }

  /** Applies the directive notify-keyspace-events: a letter per class, `A` for all. */
  set(letters: string): void {
    this.toKeys = letters.includes('K')
    this.toEvents = letters.includes('E')
    this.toFields = letters.replace(/[^STIV]/g, '')
    const wanted = letters.includes('A') ? `${letters}g$lshzxetda` : letters
    let bits = 0
    for (let i = 0; i < CLASSES.length; i++) if (wanted.includes(CLASSES[i]!)) bits |= 1 << i
    this.classes = this.toKeys || this.toEvents || this.toFields !== '' ? bits : 0
    this.events.setNotices(this.classes !== 0, this.toFields !== '')
  }

  get isOn(): boolean {
    return this.classes !== 0
  }

  wants(cls: EventClass): boolean {
    return (this.classes & (1 << CLASSES.indexOf(cls))) !== 0
  }

  begin(): boolean {
    return this.classes !== 0 && this.keeper.begin()
  }

  commit(): void {
    this.keeper.commit()
  }

  publish(event: string, db: number, key: Uint8Array): void {
    // A read changes nothing, and may run again at another primary.
    const mayKeep = event !== 'keymiss'
    const name = latin1Bytes(event)
    if (this.toKeys) this.send(Buffer.concat([latin1Bytes(`__keyspace@${db}__:`), key]), name, mayKeep)
    if (this.toEvents) this.send(latin1Bytes(`__keyevent@${db}__:${event}`), key, mayKeep)
  }

  private send(channel: Uint8Array, message: Uint8Array, mayKeep = true): void {
    const isKept = mayKeep && this.keeper.keep(channel, message)
    this.pubsub.publish(channel, message, isKept ? 'kept notification' : 'notification')
  }

  publishFields(event: string, db: number, key: Uint8Array, fields: readonly Uint8Array[]): void {
    const { toFields } = this
    const send = (kind: string, channel: readonly Part[], message: readonly Part[]): void => {
      this.send(joined([`__${kind}@${db}__:`, ...channel]), joined(message))
    }
    const list = joined(fields.flatMap((field, i) => [`${i === 0 ? '' : ','}${field.length}:`, field]))
    if (toFields.includes('S')) send('subkeyspace', [key], [`${event}|`, list])
    if (toFields.includes('T')) send('subkeyevent', [event], [`${key.length}:`, key, '|', list])
    // A line feed in the key would make the channel ambiguous.
    if (toFields.includes('I') && !key.includes(LINE_FEED)) {
      for (const field of fields) send('subkeyspaceitem', [key, '\n', field], [event])
    }
    if (toFields.includes('V')) send('subkeyspaceevent', [`${event}|`, key], [list])
  }
}

const LINE_FEED = 10

type Part = string | Uint8Array

function joined(parts: readonly Part[]): Uint8Array {
  return Buffer.concat(parts.map(part => (typeof part === 'string' ? latin1Bytes(part) : part)))
}
