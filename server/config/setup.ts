/** A server's directives as texts, so that a change can be judged before it is made. */
import { type Directive, lineArguments, Refusal, setArguments } from '../../shared/config/directive.ts'
import { formatMemory, parseMemory } from '../../shared/config/numbers.ts'
import { directiveName } from './shared-directives.ts'
import { directives } from './table.ts'

export function directiveNamed(typed: string): Directive | undefined {
  const name = directiveName(typed)
  return directives.find(each => each.name === name)
}

/** A value of CONFIG GET, with a unit if it is a size. */
export function shownValue(name: string, value: string): string {
  const bytes = directiveNamed(name)?.kind.word.endsWith('memory') ? parseMemory(value) : null
  return bytes === null ? value : formatMemory(bytes)
}

export class Setup {
  private readonly values: ReadonlyMap<string, string | undefined>

  /** @param values as CONFIG GET shows them; the others have their defaults */
  constructor(values: ReadonlyMap<string, string | undefined> = new Map()) {
    this.values = values
  }

  text(name: string): string {
    return this.values.get(name) ?? directiveNamed(name)?.initial.join(' ') ?? ''
  }

  shown(name: string): string {
    return shownValue(name, this.text(name))
  }

  /** A percentage is negative. */
  number(name: string): number {
    return directiveNamed(name)!.kind.number([this.text(name)])
  }

  /** Of a directive for which 0 means no limit. */
  limit(name: string): number {
    return this.number(name) || Number.POSITIVE_INFINITY
  }

  /** Whether a server writes its data to the disk by itself. */
  get keepsFiles(): boolean {
    return this.text('appendonly') === 'yes' || this.text('save') !== ''
  }

  /** Whether CONFIG SET refuses it from every client. */
  isFixed(name: string): boolean {
    const directive = directiveNamed(name)
    return (
      directive?.immutable !== false ||
      (directive.protected && this.text('enable-protected-configs') === 'no')
    )
  }

  /** After these lines. Those that are unknown or invalid are left to the server. */
  with(lines: readonly (readonly string[])[]): Setup {
    const values = new Map(this.values)
    const next = new Setup(values)
    const seen = new Set<string>()
    for (const [typed = '', ...args] of lines) {
      const directive = directiveNamed(typed)
      if (directive === undefined) continue
      const { name, kind } = directive
      const before = setArguments(kind, next.text(name))
      const text = (lineArguments(kind, args) ?? args).join(' ')
      const value = kind.parse(setArguments(kind, text), before, !seen.has(name) || text === '')
      if (!(value instanceof Refusal)) values.set(name, value.join(' '))
      seen.add(name)
    }
    return next
  }

  /** The directives that have other values there. */
  differences(other: Setup): string[] {
    const names = new Set([...this.values.keys(), ...other.values.keys()])
    return [...names].filter(name => this.text(name) !== other.text(name))
  }
}
