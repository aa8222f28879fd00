/** The progress of a transfer, on stderr: a bar on a terminal, else a line at the start and every 5 s. */
import { SingleBar } from 'cli-progress'
import { printable } from '../../../shared/bytes/printable.ts'
import { nowMs, shell } from '../io/ports.ts'
import { size, warn } from './output.ts'

const LINE_EVERY_MS = 5000
const BAR_COLUMNS = 24

export class Progress {
  private readonly label: string
  private readonly amount: (done: number) => string
  private readonly bar: SingleBar | null = null
  private toldAt = nowMs()

  /**
   * @param total null if unknown
   * @param unit writes an amount
   */
  constructor(label: string, total: number | null, unit: (amount: number) => string) {
    this.label = label
    this.amount = done =>
      total === null
        ? unit(done)
        : `${Math.floor((100 * done) / (total || 1))}%, ${unit(done)} of ${unit(total)}`
    if (!shell().stderr.isTTY) {
      warn(total === null ? `${label} ...` : `${label} (${unit(total)}) ...`)
      return
    }
    this.bar = new SingleBar({
      stream: shell().stderr,
      // Cuts long lines. Otherwise the terminal's wrapping is switched off, and stays so after Ctrl-C.
      linewrap: true,
      format: (_, { value, progress }) =>
        `${printable(label)} [${total === null ? sweep() : filled(progress)}] ${this.amount(value)}`,
    })
    this.bar.start(total ?? Number.MAX_SAFE_INTEGER, 0)
  }

  advance(done: number): void {
    if (this.bar !== null) this.bar.update(done)
    else if (nowMs() - this.toldAt >= LINE_EVERY_MS) {
      this.toldAt = nowMs()
      warn(`${this.label}: ${this.amount(done)}`)
    }
  }

  stop(): void {
    this.bar?.stop()
  }
}

/**
 * Runs `work`, which reports how many bytes it has done.
 * @param total in bytes; null if unknown
 */
export async function withProgress<T>(
  { label, total, quiet }: { label: string; total: number | null; quiet: boolean },
  work: (advance: (done: number) => void) => Promise<T>,
): Promise<T> {
  const progress = quiet ? null : new Progress(label, total, size)
  try {
    return await work(done => progress?.advance(done))
  } finally {
    progress?.stop()
  }
}

function filled(share: number): string {
  return '#'.repeat(Math.round(share * BAR_COLUMNS)).padEnd(BAR_COLUMNS, '-')
}

/** A mark that moves, for a transfer of unknown size. */
function sweep(): string {
  const at = Math.floor(nowMs() / 100) % (BAR_COLUMNS - 2)
  return `${'-'.repeat(at)}###`.padEnd(BAR_COLUMNS, '-')
}
