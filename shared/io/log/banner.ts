/**
 * The start-up banner: a holdfast (with which kelp grips the rock), next to the facts of Redis's banner, in
 * the same words, because scripts wait for ` PID: n` and `Port: n`.
 */
import { trimEnd } from '../../bytes/ascii.ts'

export interface BannerInfo {
  /** Holdfast's own version. */
  version: string
  /** The Redis version that is emulated, as in INFO. */
  redisVersion: string
  /** Eight hexadecimal characters, 00000000 when unknown. */
  commit: string
  /** 1 when the tree had uncommitted changes. */
  modified: number
  pid: number
  mode: 'standalone' | 'sentinel' | 'cluster'
  /** The port for clients: `port`, or `tls-port` if that is 0. */
  port: number
}

const PICTURE = [
  '                                   ',
  '          )    (  )    (           ',
  '         (  )   )(   (  )          ',
  '          )(   (  )   )(           ',
  '          \\ \\   \\/   / /           ',
  '           \\ \\  ||  / /            ',
  '            \\ \\ || / /             ',
  '             \\ \\||/ /              ',
  '              \\ || /               ',
  '            __/ || \\__             ',
  '        ___/ _/ || \\_ \\___         ',
  '    ___/  __/  /||\\  \\__  \\___     ',
  '   /__.__/____/_||_\\____\\__.__\\    ',
  '  /     .    holdfast     .    \\   ',
  ' /___.______________.________.__\\  ',
]

/** Several lines between empty ones; none has the format of a log line. */
export function banner(info: BannerInfo): string {
  const { version, redisVersion, commit, modified, mode, port, pid } = info
  const beside = new Map([
    [3, `Holdfast ${version}, Redis ${redisVersion} (${commit}/${modified}) 64 bit`],
    [5, `Running in ${mode} mode`],
    [6, `Port: ${port}`],
    [7, `PID: ${pid}`],
  ])
  const lines = PICTURE.map((row, i) => trimEnd(`${row}${beside.get(i) ?? ''}`))
  return `${lines.join('\n')}\n\n`
}
