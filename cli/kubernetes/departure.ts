/**
 * Keeps a terminated server running while its sync set has no majority without it. An upgrade on top of
 * another makes Kubernetes delete the last pod at once, even if an earlier one is still loading its data.
 * Writes would then stop for as long as that takes.
 */
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { DEPARTURE_CHANNEL, type DepartureNews } from '../../shared/io/process/role-news.ts'
import { ANSWER_MS, contact } from './contact.ts'
import { readCredentials, secondsAsMs } from './pod.ts'

const LOOK_EVERY_MS = 250

export function stayWhileNeeded(env: NodeJS.ProcessEnv, log: (text: string) => void): void {
  const withinMs = secondsAsMs(env, 'HOLDFAST_RELIEF_SECONDS')
  const awaitRelief = async (news: DepartureNews): Promise<void> => {
    const deadline = performance.now() + withinMs
    const look = (): Promise<boolean> => isNeeded(env, news).catch(() => false)
    if (withinMs === 0 || !(await look())) return
    log('Writes would stop without this server, so it ends when another one is back')
    while (await look()) {
      if (performance.now() > deadline) return log('This server waits no longer for another one')
      await sleep(LOOK_EVERY_MS)
    }
  }
  subscribe(DEPARTURE_CHANNEL, message => {
    const news = message as DepartureNews
    news.relieved = awaitRelief(news)
  })
}

async function isNeeded(env: NodeJS.ProcessEnv, { leader, memberId }: DepartureNews): Promise<boolean> {
  using server = await contact(readCredentials(env), 'server', leader, ANSWER_MS.patient)
  const { quorum } = await server.info('quorum')
  const confirming = quorum?.members.filter(({ confirms }) => confirms) ?? []
  if (confirming.length !== quorum?.needed || confirming.length === quorum.size) return false
  return confirming.some(({ id }) => id === memberId)
}
