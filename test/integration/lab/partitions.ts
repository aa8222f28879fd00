// Runs in new namespaces, and prints what passes between two hosts in each state of the lab's network.
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { python } from '../../lab/clients/client.ts'
import { until } from '../../lab/clock.ts'
import { type Host, Network } from '../../lab/network.ts'

const network = new Network()
const [a, b, witness] = await Promise.all([network.addHost(), network.addHost(), network.addHost()])

async function run(host: Host, program: string): Promise<string> {
  const child = host.spawn([python, '-c', `from socket import *\n${program}`], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  return (await Promise.all([text(child.stdout!), once(child, 'close')]))[0].trim()
}

/** Nobody listens, so the kernel counts each datagram. One to the witness follows, and marks the end. */
async function arrives(from: Host, to: Host): Promise<boolean> {
  const received = (host: Host) => host.counter('Udp', 'NoPorts')
  const [before, marks] = [received(to), received(witness)]
  const send = ({ address }: Host) => `socket(AF_INET, SOCK_DGRAM).sendto(b'', ('${address}', 9))`
  await run(
    from,
    `import os\nos.sched_setaffinity(0, [min(os.sched_getaffinity(0))])\n${send(to)}\n${send(witness)}`,
  )
  await until(() => (received(witness) > marks ? undefined : 'the witness has received nothing'))
  return received(to) > before
}

async function state(timeoutS: number) {
  const attempt = `create_connection(('${b.address}', 9), ${timeoutS})`
  const connect = await run(a, `try: ${attempt}\nexcept OSError as error: print(error.strerror or error)`)
  return { there: await arrives(a, b), back: await arrives(b, a), connect }
}

await network.drop([[a], [b]])
const oneWay = await state(0.2)
await network.drop([[b], [a]])
const bothWays = await state(0.2)
await network.heal()
console.log(JSON.stringify({ oneWay, bothWays, healed: await state(30) }))
process.exit()
