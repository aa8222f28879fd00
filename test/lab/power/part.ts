// The part `power` of the lab. The cuts need mounts and a network of their own, so they run as a process.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { Options } from '../options.ts'

export async function runPower({ rounds }: Options, directory: string): Promise<string[]> {
  const cuts = [process.execPath, join(import.meta.dirname, 'cuts.ts'), directory, String(rounds)]
  const { status } = spawnSync('unshare', ['--net', '--mount', ...cuts], { stdio: 'inherit' })
  return status === 0 ? [] : ['The cuts of power have failed. They need root, loop devices and mkfs.ext4.']
}
