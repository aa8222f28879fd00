/*
 * Puts the edits of all rules into a source at once, so that one process can run without any of them in turn.
 * Each function that a rule edits gets a second body, which runs while that rule is off.
 */
import { parseAst } from 'rolldown/parseAst'
import { RULES, type Rule, switchedOff } from './rules.ts'

const OFF = 'holdfastRuleThatIsOff'

interface Body {
  start: number
  end: number
}

/** The bodies of the outermost functions and methods below a node of the syntax tree. */
function bodiesOf(node: unknown): Body[] {
  if (typeof node !== 'object' || node === null) return []
  return 'params' in node && 'body' in node && node.body
    ? [node.body as Body]
    : Object.values(node).flatMap(bodiesOf)
}

/** The bodies are at the odd indexes, and what lies between them at the even ones. */
function split(source: string): string[] {
  const bodies = bodiesOf(parseAst(source, { lang: 'ts', preserveParens: true }))
  const cuts = [0, ...bodies.flatMap(({ start, end }) => [start, end])].sort((a, b) => a - b)
  return cuts.map((cut, at) => source.slice(cut, cuts[at + 1]))
}

/** Throws if an edit does not apply, or lies outside the functions. */
export function withSwitches(file: string, source: string, rules: Map<string, Rule> = RULES): string {
  const original = split(source)
  const parts = [...original]
  for (const [id, rule] of rules) {
    if (!rule.off.some(([path]) => path === file)) continue
    const isOff = `globalThis.${OFF} === ${JSON.stringify(id)}`
    for (const [at, edited] of split(switchedOff(rule, file, source)).entries()) {
      if (edited === original[at]) continue
      if (at % 2 === 0) throw new Error(`"${rule.name}" edits ${file} outside the body of a function`)
      parts[at] = edited.startsWith('{')
        ? `{ if (${isOff}) ${edited} else ${parts[at]} }`
        : `${isOff} ? (${edited}) : (${parts[at]})`
    }
  }
  return parts.join('')
}

/** Runs the work without that rule, in a process that has loaded hooks.ts. */
export async function without<T>(id: string, work: () => T): Promise<Awaited<T>> {
  if (!RULES.has(id)) throw new Error(`there is no rule "${id}"`)
  Reflect.set(globalThis, OFF, id)
  try {
    return await work()
  } finally {
    Reflect.set(globalThis, OFF, undefined)
  }
}
