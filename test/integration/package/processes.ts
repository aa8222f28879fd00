/* Programs as a user runs them, for the tests of the package. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, vi } from 'vitest'

export const root = join(import.meta.dirname, '../../..')

/** The environment of a user's shell, without what make, npm and vitest have added. */
export const usersEnv = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(VITEST|MAKE|npm_(package|lifecycle)|npm_config_local_prefix)/.test(name),
    ),
  ),
  PATH: process.env.PATH.split(delimiter)
    .filter(directory => !directory.includes('node_modules'))
    .join(delimiter),
}

/** Unlike expect.poll(), this works in concurrent tests. */
export const eventually = check => vi.waitFor(check, { timeout: 60_000 })

/** Starts a program in a process group of its own, which `end()` kills. */
export function start(program, args, { input = '', ...options } = {}) {
  const child = spawn(program, args, { env: usersEnv, detached: true, ...options })
  child.stdin.on('error', () => {}).end(input)
  const said = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) child[name].on('data', chunk => (said[name] += chunk))
  const ended = once(child, 'close').then(([code, signal]) => ({ code, signal, ...said }))
  return {
    child,
    said,
    ended,
    says: pattern => eventually(() => expect(said.stdout + said.stderr).toMatch(pattern)),
    end() {
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL')
    },
  }
}

export function run(program, args, options = {}) {
  return start(program, args, options).ended
}

/** The output of a program that must succeed. */
export async function outputOf(program, args, options = {}) {
  const { code, stdout, stderr } = await run(program, args, options)
  expect(code, `${program} ${args.join(' ')}\n${stdout}${stderr}`).toBe(0)
  return stdout.trim()
}

/** One command on a connection of its own. */
export async function ask(target, ...words) {
  const redis = new Redis(target)
  try {
    return await redis.call(...words)
  } finally {
    redis.disconnect()
  }
}

export async function pidAt(port) {
  return Number(/process_id:(\d+)/.exec(await ask(port, 'INFO', 'server'))[1])
}

/** A process whose parent is gone may stay a zombie, where the first process reaps nobody. */
export function isAlive(pid) {
  try {
    process.kill(pid, 0)
    return process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}
