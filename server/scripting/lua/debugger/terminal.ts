/** What the debugger tells its user: the lines of its next reply, the source, and the breakpoints in it. */
import { LINE_MAX } from './display.ts'

const BREAKPOINTS_MAX = 64
/** Further lines of one reply are dropped. */
const OUTPUT_MAX = 16 * LINE_MAX
const LENGTH_MIN = 60

export class Terminal {
  /** The line where the script stands. */
  line = 0
  readonly breakpoints = new Set<number>()
  private readonly source: string[]
  private output: string[] = []
  private size = 0
  /** The length at which values are cut; 0: never. */
  private longest = 256
  private hasHinted = false

  constructor(source: string) {
    this.source = source.replace(/[\r\n]+$/, '').split('\n', LINE_MAX)
  }

  say(text: string): void {
    if (this.size > OUTPUT_MAX) return
    this.size += Math.min(text.length, LINE_MAX) + 16
    this.output.push(text.slice(0, LINE_MAX).replace(/[\r\n]/g, ' '))
  }

  /** Says something that holds a value. */
  sayShortened(text: string): void {
    if (this.longest === 0 || text.length <= this.longest) return this.say(text)
    this.say(`${text.slice(0, this.longest)} ...`)
    if (!this.hasHinted) this.say("<hint> That value is cut short; 'maxlen 0' shows values whole.")
    this.hasHinted = true
  }

  /** Returns what was said since the last call. */
  take(): string[] {
    const { output } = this
    this.output = []
    this.size = 0
    return output
  }

  showLine(line: number): void {
    const mark = (line === this.line ? '->' : '  ') + (this.breakpoints.has(line) ? '#' : ' ')
    this.say(`${mark}${String(line).padEnd(3)} ${this.source[line - 1] ?? '<out of range source code line>'}`)
  }

  list(around: number, context: number): void {
    const last = Math.min(this.source.length, around + context)
    for (let line = Math.max(1, around - context); line <= last; line++) this.showLine(line)
  }

  /** The command `maxlen`. */
  limit(length: number | null): void {
    if (length !== null) {
      this.longest = length === 0 ? 0 : Math.max(LENGTH_MIN, length)
      this.hasHinted = true
    }
    this.say(
      `<value> replies are ${this.longest === 0 ? 'unlimited' : `truncated at ${this.longest} bytes`}.`,
    )
  }

  /** The command `break`: a line adds a breakpoint, its negative removes it, and 0 removes all. */
  changeBreakpoints(words: string[]): void {
    const { breakpoints } = this
    if (words.length === 0) {
      const { size } = breakpoints
      this.say(size === 0 ? "No breakpoints set. 'break <line>' makes one." : `${size} breakpoints set:`)
      for (const line of breakpoints) this.showLine(line)
    }
    for (const word of words) {
      const line = Number(word)
      if (!/^-?\d+$/.test(word)) this.say(`Invalid argument:'${word}'`)
      else if (line === 0) {
        breakpoints.clear()
        this.say('All breakpoints removed.')
      } else if (line < 0) {
        this.say(breakpoints.delete(-line) ? 'Breakpoint removed.' : 'No breakpoint in the specified line.')
      } else if (breakpoints.size === BREAKPOINTS_MAX) this.say('Too many breakpoints set.')
      else if (line > this.source.length || breakpoints.has(line)) this.say('Wrong line number.')
      else {
        breakpoints.add(line)
        this.list(line, 1)
      }
    }
  }
}

export const HELP = [
  'The debugger takes these commands, or the letter in brackets:',
  '[h]elp               Shows these lines.',
  '[s]tep, [n]ext       Runs to the next line.',
  '[c]ontinue           Runs to the next breakpoint.',
  '[l]ist [line] [ctx]  Shows ctx lines of source on both sides of a line; 0 is the current one.',
  '[w]hole              Shows the whole source.',
  '[p]rint [var]        Shows all local variables, one of them, KEYS or ARGV.',
  '[b]reak [line]...    Shows or adds breakpoints; -line removes one, and 0 all.',
  '[t]race              Shows the calls that lead here.',
  '[e]val <code>        Runs Lua code, which does not see local variables.',
  '[r]edis <cmd>        Runs a command.',
  '[m]axlen [len]       Cuts values and replies at this length; 0 is no limit.',
  '[a]bort              Ends the script. In sync mode its changes stay.',
  '',
  'In a script, redis.debug(...) shows values, and redis.breakpoint() stops at the next line.',
]
