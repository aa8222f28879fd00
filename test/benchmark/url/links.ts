// The cost of `encrypt-links`: an appliance with it, one without, and another one without as the control.
import { ON_RECEIPT, startUp } from './deployments.ts'
import { application, type Figures } from './loads.ts'
import { shapes } from './shapes.ts'

const SHAPES = ['lone-reader', 'session-touch', 'read-20kb', 'write-1kb']
const [WARM_UP_ROUNDS, ROUNDS, SECONDS] = [6, 6, 0.3]

export async function encryptedLinks(cli: string): Promise<Figures> {
  await using plain = await startUp(cli, ...ON_RECEIPT)
  await using encrypted = await startUp(cli, ...ON_RECEIPT, '--set', 'encrypt-links=yes')
  await using control = await startUp(cli, ...ON_RECEIPT)
  const figures: Figures = {}
  for (const name of SHAPES) {
    const turns = await Array.fromAsync([plain, encrypted, control], application(shapes[name]!))
    const cpu = turns.map(() => 0)
    for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++)
      for (const [at, turn] of turns.entries())
        cpu[at]! += Number(round >= 0) * (await turn(SECONDS))['CPU, µs']!
    for (const turn of turns) turn[Symbol.dispose]?.()
    figures[`${name}: CPU, to plain`] = cpu[1]! / cpu[0]!
    figures[`${name}: its control`] = cpu[2]! / cpu[0]!
  }
  return figures
}
