/*
 * Starts this program again on a newer Node. From 22.15 on, Node can replace itself. An older one stays as a
 * stand-in: it passes signals on, ends as the program ends, and takes the program along when it is killed.
 */
import { spawn } from 'node:child_process'
import { Socket } from 'node:net'
import { findNode } from './find-node.ts'

const PASSED_ON = [
  'SIGTERM',
  'SIGINT',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGWINCH',
] as const
/** The program's end of a pipe that closes when the stand-in ends. */
const LIFELINE = 3

/** @param mark the variable that tells the program that it has a stand-in */
export function relaunch(mark: string): void {
  let node: string
  try {
    node = findNode()
  } catch (error) {
    console.error((error as Error).message)
    process.exitCode = 1
    return
  }
  const args = process.argv.slice(1)
  process.execve?.(node, [node, ...args], process.env)
  // In a session of its own, or it would receive a terminal's Ctrl-C twice, which makes a server exit at
  // once.
  const child = spawn(node, args, {
    detached: true,
    env: { ...process.env, [mark]: '1' },
    stdio: ['inherit', 'inherit', 'inherit', 'pipe'],
  })
  for (const signal of PASSED_ON) process.on(signal, () => child.kill(signal))
  child.once('exit', (code, signal) => {
    if (signal !== null) process.removeAllListeners(signal).kill(process.pid, signal)
    process.exit(code ?? 1)
  })
}

/** Only SIGKILL ends a stand-in before its program, so the program gets the same. */
export function endWithStandIn(): void {
  const lifeline = new Socket({ fd: LIFELINE, readable: true, writable: false })
  lifeline.on('error', () => {}).on('close', () => process.kill(process.pid, 'SIGKILL'))
  lifeline.resume().unref()
}
