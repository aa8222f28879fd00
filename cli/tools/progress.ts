/** The progress of a transfer, on stderr: a bar on a terminal, else a line at the start and every 5 s. */
import { SingleBar } from 'cli-progress'
import { printable } from '../../shared/bytes/printable.ts'
import { size, warn } from './output.ts'

const LINE_EVERY_MS = 5000
const BAR_COLUMNS = 24

/**
 * Runs `work`, which reports how many bytes it has done.
 * @param total in bytes; null if unknown
 */
export async function withProgress<T>(
  { label, total, quiet }: { label: string; total: number | null; quiet: boolean },
  work: (advance: (done: number) => void) => Promise<T>,
): Promise<T> {
  if (quiet) return work(() => {})
  const amount = (done: number) =>
    total === null
      ? size(done)
      : `${Math.floor((100 * done) / (total || 1))}%, ${size(done)} of ${size(total)}`
  if (!process.stderr.isTTY) {
    warn(total === null ? `${label} ...` : `${label} (${size(total)}) ...`)
    let toldAt = performance.now()
    return work(done => {
      if (performance.now() - toldAt < LINE_EVERY_MS) return
      toldAt = performance.now()
      warn(`${label}: ${amount(done)}`)
    })
  }
  const bar = new SingleBar({
    stream: process.stderr,
    // Cuts long lines. Otherwise the terminal's wrapping is switched off, and stays so after Ctrl-C.
    linewrap: true,
    format: (_, { value, progress }) =>
      `${printable(label)} [${total === null ? sweep() : filled(progress)}] ${amount(value)}`,
  })
  bar.start(total ?? Number.MAX_SAFE_INTEGER, 0)
  try {
    return await work(done => bar.update(done))
  } finally {
    bar.stop()
  }
}

function filled(share: number): string {
  return '#'.repeat(Math.round(share * BAR_COLUMNS)).padEnd(BAR_COLUMNS, '-')
}

/** A mark that moves, for a transfer of unknown size. */
function sweep(): string {
  const at = Math.floor(performance.now() / 100) % (BAR_COLUMNS - 2)
  return `${'-'.repeat(at)}###`.padEnd(BAR_COLUMNS, '-')
}
