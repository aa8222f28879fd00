/** The last change of a user, a directive or a script, in the forms in which it is stored and sent. */
import { oneOf, record, type Schema } from '../peers/schema.ts'

export const SHARED_KINDS = ['setting', 'user', 'script'] as const
export type SharedKind = (typeof SHARED_KINDS)[number]

export interface Topic {
  readonly kind: SharedKind
  readonly name: string
}

export interface Fact extends Topic {
  /** A directive as CONFIG GET shows it; a user's rules as JSON, '' if it is deleted; a script's source. */
  readonly value: string
}

export interface Entry extends Fact {
  /** Wall-clock ms, a link (see `follows`) and a random number, in hexadecimal. The greater stamp wins. */
  readonly stamp: string
  /** A digest of what the configuration files said when they were overruled. */
  readonly basis: string
}

/** The entry of SCRIPT FLUSH, which ends all scripts with lower stamps. */
export const FLUSH: Topic = { kind: 'script', name: 'flush' }

/** Of each half of a stamp, and of a basis. */
export const DIGITS = 12
const LINK_DIGITS = 4
const STORED = /^([0-9a-f]{24}) ([0-9a-f]{12}|) /

export function keyOf({ kind, name }: Topic): string {
  return `${kind} ${name}`
}

export function topicOf(key: string): Topic {
  const blank = key.indexOf(' ')
  return { kind: key.slice(0, blank) as SharedKind, name: key.slice(blank + 1) }
}

/** @param replaced the stamp of the entry before it, or '' */
export function stampOf(ms: number, random: string, replaced: string): string {
  return Math.floor(ms).toString(16).padStart(DIGITS, '0') + linkTo(replaced) + random.slice(LINK_DIGITS)
}

function linkTo(stamp: string): string {
  return stamp.slice(-LINK_DIGITS).padStart(LINK_DIGITS, '0')
}

/** Whether no other change lies between the two: a stamp repeats the end of the one that it replaces. */
export function follows(stamp: string, earlier: string): boolean {
  return stamp.startsWith(linkTo(earlier), DIGITS)
}

/** 0 for the empty stamp, which is lower than any other. */
export function timeOf(stamp: string): number {
  return Number.parseInt(stamp.slice(0, DIGITS) || '0', 16)
}

/** The value in the metadata. */
export function formatEntry({ stamp, basis, value }: Entry): string {
  return `${stamp} ${basis} ${value}`
}

export function parseEntry({ kind, name }: Topic, stored = ''): Entry | null {
  const head = STORED.exec(stored)
  return head && { kind, name, stamp: head[1]!, basis: head[2]!, value: stored.slice(head[0].length) }
}

/** One character per byte. */
export const text: Schema = value => typeof value === 'string' && !/[\u0100-\uffff]/.test(value)

export function listOf(shape: Schema): Schema {
  return value => Array.isArray(value) && value.every(shape)
}

export function pairsOf(second: Schema): Schema {
  return listOf(pair => Array.isArray(pair) && text(pair[0]) && second(pair[1]))
}

const matching =
  (pattern: RegExp): Schema =>
  value =>
    typeof value === 'string' && pattern.test(value)

export const entries: Schema = listOf(
  record({
    kind: oneOf(SHARED_KINDS),
    name: text,
    value: text,
    stamp: matching(/^[0-7][0-9a-f]{23}$/),
    basis: matching(/^([0-9a-f]{12})?$/),
  }),
)
