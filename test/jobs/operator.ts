/*
 * Types the manual's command lines, in one of four manners, and judges the answers: a job succeeds, also after
 * an interruption and a second time; a dry run changes nothing and predicts the real one; a refusal changes
 * nothing and names a way on.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { demand } from '../simulation/checkers/violation.ts'
import type { Scene, Site } from './scene.ts'
import { type Exit, portOf, type Typing } from './testbed.ts'

export const MANNERS = ['plain', 'dry-run', 'interrupted', 'twice'] as const
export type Manner = (typeof MANNERS)[number]

const INTERRUPTED = 130
/** A command in quotes or at the end of a line, with the program's name or path. */
const COMMAND = /(?:^ +|: |(["`]))(?:\S*node )?(?:holdfast|\S*\/main\.[jt]s) ([a-z].*)/gm
const ROLE_FIELDS =
  /^(role|deployment_record|quorum_mode|site_role|site_epoch|maxmemory(_policy)?|backup_location)$/

/** The commands that a text names, as a shell would split them. */
export function commandsIn(text: string): string[][] {
  return [...text.matchAll(COMMAND)].flatMap(([, quote, rest]) => {
    const end = quote === undefined ? rest.length : rest.indexOf(quote)
    const line = rest
      .slice(0, end)
      .replace(/"\$\(cat (\S+)\)"/g, (_, path) => readFileSync(path, 'utf8').trim())
    const words = line.match(/('[^']*'|\S)+/g).map(word => word.replaceAll("'", ''))
    return [words, ...commandsIn(`.${rest.slice(end + 1)}`)]
  })
}

/** The flags of `user set` come before the user's name. */
function withFlags(words: readonly string[], ...flags: string[]): string[] {
  return words.toSpliced(words[0] === 'user' ? 2 : words.length, 0, ...flags)
}

const said = ({ stdout, stderr }: Exit): string => stdout + stderr
const planIn = (exit: Exit): string | undefined => /^The plan:\n( .*\n)+/m.exec(said(exit))?.[0]

export class Operator {
  manner: Manner = 'plain'
  private readonly scene: Scene

  constructor(scene: Scene) {
    this.scene = scene
  }

  /** The command with a site as its target. Half of the time, a cluster goes by the URL of a proxy. */
  at(site: Site, ...words: string[]): string[] {
    const { random, variant } = this.scene
    const entries =
      variant.shards > 0 && random.chance(0.5)
        ? [`redis${variant.tls ? 's' : ''}://${random.pick(this.scene.reachable('proxy')).address}`]
        : site.hosts.map(host => `${host.name}:${portOf(host.units[0])}`)
    const tls = this.scene.variant.tls ? ['--cacert', join(site.output, 'ca.crt')] : []
    if (words[0] !== 'cluster') return withFlags(words, '-u', entries.join(), ...tls)
    return [...words, ...(words[1] === 'failover' ? [] : [entries.join()]), ...tls]
  }

  /** Runs it once, whatever comes of it. */
  type(words: readonly string[], typing: Partial<Typing> = {}): Promise<Exit> {
    const { bed, password } = this.scene
    bed.note(`$ holdfast ${words.join(' ')}`)
    return bed.holdfast(words, { env: { HOLDFAST_PASSWORD: password }, ...typing })
  }

  /** Runs it once, and returns its output. */
  async run(words: readonly string[], typing?: Partial<Typing>, rule = 'job'): Promise<string> {
    return said(await this.succeed(words, typing, rule))
  }

  /** Runs a command that changes something, in the present manner. Returns the output of its first whole run. */
  async change(words: readonly string[], typing: Partial<Typing> = {}): Promise<string> {
    const { scene, manner } = this
    let dry: Exit | undefined
    if (manner === 'dry-run' && words[0] !== 'verify')
      dry = await this.changingNothing('dry run', () =>
        this.succeed(withFlags(words, '--dry-run'), typing, 'job'),
      )
    scene.stir()
    if (manner === 'interrupted') {
      const exit = await this.type(words, { ...typing, interruptMs: 3 * 100 ** scene.random.unit() })
      if (exit.code === 0) return said(exit)
      demand(exit.code === INTERRUPTED, 'job', () => failure(words, exit))
      await scene.bed.sleep(scene.random.between(300, 2000))
      scene.stir()
    }
    const exit = await this.succeed(
      words,
      typing,
      dry ? 'dry run' : manner === 'interrupted' ? 'repeat' : 'job',
    )
    if (dry !== undefined && planIn(exit) !== undefined)
      demand(planIn(dry) === planIn(exit), 'dry run', () => `the plans differ:\n${said(dry)}\n${said(exit)}`)
    if (manner === 'twice') {
      await scene.bed.sleep(scene.random.between(300, 2000))
      await this.succeed(words, typing, 'repeat')
    }
    return said(exit)
  }

  /**
   * Runs a command that the manual says is refused, and then the first one that the refusal names.
   * @param flag the way on is the same command with this flag, which the refusal must name
   */
  async overcome(words: readonly string[], flag?: string, typing?: Partial<Typing>): Promise<string> {
    const refusal = await this.refused(words, typing)
    const next = flag && refusal.includes(flag) ? withFlags(words, flag) : commandsIn(refusal)[0]
    demand(next !== undefined, 'refusal', () => `"holdfast ${words[0]}" names no command: ${refusal}`)
    return flag === undefined ? this.run(next, typing, 'refusal') : this.change(next, typing)
  }

  /** Returns the reason. */
  async refused(words: readonly string[], typing?: Partial<Typing>): Promise<string> {
    const exit = await this.changingNothing('refusal', () => this.type(words, typing))
    demand(exit.code === 1, 'refusal', () => `it should be refused: ${failure(words, exit)}`)
    return exit.stderr
  }

  private async succeed(words: readonly string[], typing: Partial<Typing>, rule: string): Promise<Exit> {
    const exit = await this.type(words, typing)
    demand(exit.code === 0, rule, () => failure(words, exit))
    return exit
  }

  private async changingNothing(rule: string, work: () => Promise<Exit>): Promise<Exit> {
    // What the last command has changed may still be on its way to a replica.
    await this.scene.bed.sleep(1500)
    const before = await this.state()
    const exit = await work()
    const changes = [...(await this.state()).symmetricDifference(before)]
    demand(changes.length === 0, rule, () => `it has changed ${changes.join('\n')}`)
    return exit
  }

  private async state(): Promise<Set<string>> {
    const { scene } = this
    const lines: string[] = []
    for (const member of [...scene.reachable('server'), ...scene.reachable('sentinel')]) {
      const fields = Object.entries(await scene.info(member)).filter(([name]) => ROLE_FIELDS.test(name))
      const replies = await scene.ask(
        member,
        ['ACL', 'LIST'],
        ...scene.strings.keys().map(key => ['GET', key]),
      )
      const values = replies.map(reply => (reply instanceof Error ? 'an error' : reply))
      lines.push(...[...fields, ...values.entries()].map(fact => `${member.address} ${fact}`))
    }
    return new Set(lines)
  }
}

function failure(words: readonly string[], { code, stdout, stderr }: Exit): string {
  const lastLine = (stderr || stdout).trimEnd().split('\n').at(-1)
  return `"holdfast ${words.slice(0, 2).join(' ')}" exits with ${code}: ${lastLine}`
}
