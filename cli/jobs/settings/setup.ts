/** A server's directives as a tool knows them, so that it can judge a change before it makes it. */
import { Refusal, setArguments } from '../../../shared/config/directive.ts'
import { directiveNamed, shownValue } from './values.ts'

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
      const value = kind.parse(setArguments(kind, args.join(' ')), before, !seen.has(name) || args[0] === '')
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
