/**
 * The form of a directive: an object with its name, its valid values and when it may change. Every value is a
 * list of arguments in canonical text, as CONFIG GET prints them, separated by spaces; so values of any kind
 * are compared, restored and printed in the same way.
 */
import { splitDirective } from './split-args.ts'

/** A value: its canonical arguments. A single `''` is a text that is not set. */
export type Args = readonly string[]

/** The reason why a value is invalid, in Redis's words. */
export class Refusal {
  readonly reason: string
  constructor(reason: string) {
    this.reason = reason
  }
}

/**
 * A line for CONFIG REWRITE: the text after the name, and whether to write it even if the file had no such
 * line.
 */
export interface RewriteLine {
  readonly text: string
  readonly force: boolean
}

/** The valid values of a directive, and how they are parsed and printed. */
export interface Kind {
  /** The name of the kind, for tools that list directives. */
  readonly word: string
  /** Whether a line may have several arguments; the single argument of CONFIG SET is then split at spaces. */
  readonly many: boolean
  /**
   * `first` is false when a file repeats the directive, so that `save` can add lines up; always true in
   * CONFIG SET.
   */
  parse(argv: Args, before: Args, first: boolean): Args | Refusal
  /** The result of `ConfigStore.number`; NaN when values of this kind are not numbers. */
  number(value: Args): number
  lines(value: Args, initial: Args): readonly RewriteLine[]
}

export type DirectiveFlag =
  /** CONFIG SET refuses it. */
  | 'immutable'
  /** CONFIG GET includes it only when its full name is given. */
  | 'hidden'
  /** Its value must not appear in logs, SLOWLOG or MONITOR. */
  | 'sensitive'
  /** CONFIG SET needs enable-protected-configs. */
  | 'protected'
  /** CONFIG SET is refused while a data set is being loaded. */
  | 'deny-loading'
  /** It names a file, which CONFIG SET reads again even if the name is the same. */
  | 'reloads'

interface DirectiveForm {
  readonly name: string
  /** Other names, valid in files, CONFIG GET and SET; CONFIG REWRITE uses `name`. */
  readonly alias?: string | readonly string[]
  readonly kind: Kind
  /** The initial value, in the form of CONFIG SET. */
  readonly default: string
  readonly flags?: readonly DirectiveFlag[]
  /** Why it has no effect here (it is accepted and stored nevertheless). */
  readonly ignored?: string
  /** What it does, in Markdown, for docs/configuration.md; needed where no redis.conf explains it. */
  readonly about?: string
}

/** A directive in a table, with every field set. */
export class Directive {
  readonly name: string
  readonly aliases: readonly string[]
  readonly kind: Kind
  readonly initial: Args
  readonly immutable: boolean
  readonly hidden: boolean
  readonly sensitive: boolean
  readonly protected: boolean
  readonly denyLoading: boolean
  readonly reloads: boolean
  readonly ignored: string | null
  readonly about: string | null

  constructor(form: DirectiveForm) {
    const flags = form.flags ?? []
    this.name = form.name
    this.aliases = form.alias === undefined ? [] : typeof form.alias === 'string' ? [form.alias] : form.alias
    this.kind = form.kind
    this.immutable = flags.includes('immutable')
    this.hidden = flags.includes('hidden')
    this.sensitive = flags.includes('sensitive')
    this.protected = flags.includes('protected')
    this.denyLoading = flags.includes('deny-loading')
    this.reloads = flags.includes('reloads')
    this.ignored = form.ignored ?? null
    this.about = form.about ?? null
    const initial = form.kind.parse(setArguments(form.kind, form.default), [], true)
    if (initial instanceof Refusal) throw new Error(`default of ${form.name}: ${initial.reason}`)
    this.initial = initial
  }
}

/** Creates a directive; throws when its default is not a valid value. */
export function directive(form: DirectiveForm): Directive {
  return new Directive(form)
}

/** Splits the single value of CONFIG SET into the arguments of a kind. */
export function setArguments(kind: Kind, value: string): Args {
  if (!kind.many) return [value]
  return value === '' ? [] : value.split(' ')
}

/**
 * The arguments of a line for a kind. Several may be given as one, as in `--save '60 1'`, which is then split
 * like a line. Null when its quotes do not match.
 */
export function lineArguments(kind: Kind, args: Args): Args | null {
  return kind.many && args.length === 1 && args[0] !== '' ? splitDirective(args[0]!) : args
}

/** Whether two values are equal. */
export function sameArgs(a: Args, b: Args): boolean {
  return a.length === b.length && a.every((arg, i) => arg === b[i])
}
