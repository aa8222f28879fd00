/** The copies of the journal that the processes of a deployment have. */
import { type Journal, readListing } from '../../../shared/journal/journal.ts'
import { Declined, type Questioner } from '../connect/questioner.ts'
import { attempt, sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Connections } from './connections.ts'
import { type Deployment, processesOf, shardsOf } from './model.ts'

/** One process's copy. */
export class Copy {
  failure: Mistake | null = null
  private readonly open: () => Promise<Questioner>
  private readonly command: readonly string[]
  private session: Questioner | null = null
  private digest = ''
  private isReading = false

  constructor(open: () => Promise<Questioner>, command: readonly string[]) {
    this.open = open
    this.command = command
  }

  async readInto(journal: Journal): Promise<void> {
    if (this.isReading) return
    this.isReading = true
    const news = await attempt(this.news())
    this.isReading = false
    this.failure = news instanceof Mistake ? news : null
    if (!(news instanceof Mistake)) journal.merge(news)
  }

  private async news(): Promise<readonly unknown[]> {
    if (!this.session?.isOpen) this.session = await this.open()
    // Each refusal is an error in its statistics, so it is asked again only on a new connection.
    else if (this.failure !== null && !/BUSY|MASTERDOWN|TRYAGAIN/.test(this.failure.message))
      throw this.failure
    const { where } = this.session
    const reply = await this.session.insist<string | null>([...this.command, this.digest])
    if (reply === null) return []
    if (reply instanceof Declined) {
      if (/^ERR unknown/i.test(reply.text))
        throw new Mistake(`${where} has no journal: it is no Holdfast 0.5 or later.`)
      throw new Mistake(sentence(`${where}: ${reply.text.replace(/^ERR /, '')}`))
    }
    const listing = readListing(reply)
    if (listing === null) throw new Mistake(`${where} has sent something that is no journal.`)
    this.digest = listing.digest ?? ''
    return listing.entries ?? []
  }
}

/** Adds those that are new. */
export function addCopies(connections: Connections, deployment: Deployment, copies: Map<string, Copy>): void {
  const name = shardsOf(deployment)[0]?.name
  for (const member of processesOf(deployment)) {
    const add = (...command: string[]): Copy =>
      copies.getOrInsert(member.where, new Copy(() => connections.session(member), command))
    if (member.kind === 'server') add('DEPLOYMENT', 'EVENTS')
    else if (member.kind === 'sentinel' && name) add('SENTINEL', 'EVENTS', name)
  }
}
