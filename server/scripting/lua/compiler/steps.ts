/**
 * The JavaScript of one Lua function, before it is printed in one of two forms. The direct form runs from the
 * beginning. The resumable form has the same statements behind guards, so that it can pass over them to the
 * point where the function was suspended; it is made only for functions that ever are.
 *
 * In both, `pc` is 0 while statements run. A suspension sets it to the number of its point and leaves the
 * block `out`.
 */

/** A statement that can be suspended. */
interface Point {
  readonly kind: 'point'
  readonly pc: number
  readonly code: string
  /** Completes it with `v`, the result of the call that it waited for. */
  readonly resumed: string
}

/** Statements that run if a condition holds, or in a labelled block or endless loop. */
interface Group {
  readonly kind: 'if' | 'block'
  /** The condition, or what stands before the brace. */
  readonly head: string
  readonly steps: Step[]
  /** The numbers of the points in it are above `after`, up to `last`. */
  readonly after: number
  readonly last: number
}

export type Step = string | Point | Group

export function direct(steps: readonly Step[]): string {
  const lines = steps.map(step => {
    if (typeof step === 'string') return step
    if (step.kind === 'point') return step.code
    return `${step.kind === 'if' ? `if(${step.head})` : step.head}{${direct(step.steps)}}`
  })
  return lines.join('\n')
}

function hasPoint(step: Step): step is Point | Group {
  return typeof step !== 'string' && (step.kind === 'point' || step.last > step.after)
}

export function resumable(steps: readonly Step[]): string {
  const lines: string[] = []
  let plain: Step[] = []
  for (const step of steps) {
    if (!hasPoint(step)) {
      plain.push(step)
      continue
    }
    if (step.kind === 'point') {
      lines.push(`if(pc===0){${direct([...plain, step])}}else if(pc===${step.pc}){pc=0;${step.resumed}}`)
    } else {
      if (plain.length > 0) lines.push(`if(pc===0){${direct(plain)}}`)
      // Every earlier point has been passed, so `pc` is not below the group's.
      const enters =
        step.kind === 'if' ? `if(pc===0?${step.head}:pc<=${step.last})` : `if(pc<=${step.last})${step.head}`
      lines.push(`${enters}{${resumable(step.steps)}}`)
    }
    plain = []
  }
  if (plain.length > 0) lines.push(`if(pc===0){${direct(plain)}}`)
  return lines.join('\n')
}
