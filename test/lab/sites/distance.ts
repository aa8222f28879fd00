// A long way between two hosts: the router sends their packets through delay.c.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { type Host, ip } from '../network.ts'

export const roundTripMs = 50

/** @returns what moves the hosts apart or together; at first they are apart */
export async function separate(a: Host, b: Host, directory: string) {
  const program = join(directory, 'delay')
  execFileSync('cc', ['-O1', '-o', program, join(import.meta.dirname, 'delay.c')])
  const { stdout } = spawn(program, ['far', `${roundTripMs / 2}`], { stdio: ['ignore', 'pipe', 'inherit'] })
  await once(stdout, 'readable')
  await ip([
    'link set far up txqueuelen 10000',
    'rule add priority 100 iif far lookup main',
    `rule add priority 101 from ${a.address} to ${b.address} lookup 100`,
    `rule add priority 102 from ${b.address} to ${a.address} lookup 100`,
  ])
  const setFar = (isFar: boolean) =>
    ip([`route replace ${isFar ? 'default dev far' : 'throw default'} table 100`])
  await setFar(true)
  return setFar
}
