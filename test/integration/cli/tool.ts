/* Runs `holdfast` as a user does, and starts the deployments that its tools are tried on. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, vi } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { node, program } from '../../support/programs.ts'
import type { Arg } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import type { Maker } from '../../support/server-process.ts'
import { removeDirectory, type ServerProcess, startSentinel, startServer } from '../../support/servers.ts'

/** The working directory of the tools. */
export const directory = mkdtempSync(join(tmpdir(), 'holdfast-tools-'))
afterAll(() => removeDirectory(directory))

/** As after a global installation, so hints say `holdfast`. */
const bin = join(directory, '.bin')
mkdirSync(bin)
symlinkSync(program('cli'), join(bin, 'holdfast'))

/** Saves each start a sixth of its time. */
const NODE_COMPILE_CACHE = join(import.meta.dirname, '../../../node_modules/.cache/tools-compile-cache')

/** With the empty variable, `up` makes no password. */
const USUAL_ENV = { HOLDFAST_TIMEOUT: '60', HOLDFAST_PASSWORD: '', NODE_COMPILE_CACHE }

const PATIENCE = { timeout: 60_000 }

interface Options {
  input?: string
  env?: Record<string, string | undefined>
  /** Runs it on a terminal, where stderr is part of `out`. */
  terminal?: boolean
  /** When it is ended. */
  timeoutMs?: number
}

/** Input and output hold bytes, one per character. */
export function launch(args: readonly (string | number)[], options: Options = {}) {
  const { input, env, terminal, timeoutMs = 90_000 } = options
  const words = [node, program('cli'), ...args.map(String)]
  const onTerminal = ['script', '-qec', `stty cols 120; exec '${words.join("' '")}'`, '/dev/null']
  const [file, ...rest] = terminal ? onTerminal : words
  const child = spawn(file, rest, {
    cwd: directory,
    env: { PATH: `${bin}:${process.env.PATH}`, ...USUAL_ENV, ...env },
    timeout: timeoutMs,
  })
  const said = { out: '', err: '' }
  child.stdout.setEncoding('latin1').on('data', text => {
    said.out += text
  })
  child.stderr.setEncoding('latin1').on('data', text => {
    said.err += text
  })
  child.stdin.on('error', () => {})
  if (input !== undefined) child.stdin.end(input, 'latin1')
  const ended = once(child, 'close').then(([code, signal]) => ({ code: code ?? signal, ...said }))
  return { child, said, ended }
}

export function holdfast(...args: (string | number)[]) {
  return launch(args).ended
}

/** Expects exit code 1 and a single line, which it returns. */
export async function mistake(...args: (string | number)[]): Promise<string> {
  const { code, out, err } = await holdfast(...args)
  expect({ code, out, err }).toEqual({ code: 1, out: '', err: expect.stringMatching(/^[^\n]+[.?]\n$/) })
  return err
}

export const at = ({ port }: { port: number }) => `127.0.0.1:${port}`

/** Sends the requests on one connection, and returns the last reply. */
export async function ask(server: ServerProcess, ...requests: (string | Arg[])[]) {
  const client = await server.connect()
  try {
    let last: unknown
    for (const request of requests) {
      const reply = await client.send(...(typeof request === 'string' ? request.split(' ') : request))
      if (reply.kind === 'error') throw new Error(`${request}: ${reply.text}`)
      last = plain(reply)
    }
    return last
  } finally {
    client.close()
  }
}

/** A primary with replicas and sentinels that know each other, under the name `shop`. */
export async function startDeployment(maker: Maker, replicas: number, watchers: number, args: string[] = []) {
  const start = (...more: string[]) =>
    startServer(maker, { config: '', args: ['--repl-diskless-sync-delay', '0', ...args, ...more] })
  const primary = await start()
  const following = Array.from({ length: replicas }, () =>
    start('--replicaof', '127.0.0.1', `${primary.port}`),
  )
  const servers = [primary, ...(await Promise.all(following))]
  const config = [
    `sentinel monitor shop 127.0.0.1 ${primary.port} ${Math.floor(watchers / 2) + 1}`,
    'sentinel down-after-milliseconds shop 60000',
  ].join('\n')
  const sentinels = await Promise.all(
    Array.from({ length: watchers }, async () => startSentinel({ config, port: await freePort() }, maker)),
  )
  for (const sentinel of sentinels) await ask(sentinel, 'SENTINEL DEBUG info-period 100 publish-period 100')
  for (const sentinel of sentinels) {
    await vi.waitFor(
      async () => expect(await ask(sentinel, 'INFO')).toContain(`slaves=${replicas},sentinels=${watchers}`),
      PATIENCE,
    )
    const linked = async () =>
      String(await ask(sentinel, 'SENTINEL REPLICAS shop')).split('status,ok').length - 1
    await vi.waitFor(async () => expect(await linked()).toBe(replicas), PATIENCE)
  }
  return { servers, sentinels }
}
