/* The directory that `holdfast init` fills. Files are collected first, so a mistake changes nothing. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import { orCannot } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { revertNote, shellWord } from '../core/output/hints.ts'

const STAGED = '~next'

/** Names are relative to the directory; texts have one character per byte. */
export class Output {
  private readonly directory: string
  private readonly mayReplace: boolean
  private readonly pending = new Map<string, { readonly text: string; readonly replaces: boolean }>()

  constructor(directory: string, mayReplace: boolean) {
    if (directory === '') throw new Mistake('--output is empty: it must name a directory.')
    this.directory = directory
    this.mayReplace = mayReplace
    if (!existsSync(directory)) this.keep('.gitignore', () => '# These files hold secrets.\n*\n')
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  /** What the directory has now. */
  entries(): string[] {
    const { directory } = this
    return existsSync(directory) ? orCannot(`read ${directory}`, () => readdirSync(directory).sort()) : []
  }

  /** The file as it will be; undefined if there is none. */
  read(name: string): string | undefined {
    const path = this.path(name)
    return (
      this.pending.get(name)?.text ??
      (existsSync(path) ? orCannot(`read ${path}`, () => readEdited(path)) : undefined)
    )
  }

  /** The text of a file that is made once and never replaced. */
  keep(name: string, make: () => string): string {
    if (this.read(name) === undefined) this.pending.set(name, { text: make(), replaces: false })
    return this.read(name)!
  }

  /** A file that follows from the flags and the kept files. */
  put(name: string, text: string, mayReplace = this.mayReplace): void {
    const old = this.read(name)
    if (old === text) return
    if (old !== undefined && !mayReplace) {
      throw new Mistake(
        `${this.path(name)} would change, so nothing was written; --force replaces it and keeps the secrets.`,
      )
    }
    this.pending.set(name, { text, replaces: old !== undefined })
  }

  /** Keeps the files that `write` will replace. Returns a line on how to get them back, if there are any. */
  copyReplaced(): string[] {
    const names = [...this.pending].filter(([, { replaces }]) => replaces).map(([name]) => name)
    let run = 1
    while (existsSync(this.path(`.replaced/${run}`))) run++
    const copies = this.path(`.replaced/${run}`)
    for (const name of names) {
      orCannot(`write ${join(copies, name)}`, () => {
        makeDirectory(dirname(join(copies, name)))
        copyFileSync(this.path(name), join(copies, name))
      })
    }
    const command = `cp -R ${shellWord(`${copies}/.`)} ${shellWord(this.directory)}`
    return names.length === 0 ? [] : [revertNote(command)]
  }

  /** Only the user may read them. None is replaced until all are on the disk. Returns their number. */
  write(): number {
    const old = [...this.pending].filter(([, { replaces }]) => replaces)
    for (const [name, { text, replaces }] of new Map([...old, ...this.pending])) {
      const path = this.path(replaces ? name + STAGED : name)
      orCannot(`write ${path}`, () => {
        makeDirectory(dirname(path))
        if (replaces) rmSync(path, { force: true })
        const mode = name.endsWith('.sh') ? 0o700 : 0o600
        writeFileSync(path, text, { encoding: 'latin1', flag: 'wx', flush: replaces, mode })
      })
    }
    for (const path of old.map(([name]) => this.path(name)))
      orCannot(`write ${path}`, () => renameSync(path + STAGED, path))
    return this.pending.size
  }
}

/** Node's own `recursive` never ends in /proc. */
function makeDirectory(path: string): void {
  if (existsSync(path)) return
  makeDirectory(dirname(path))
  mkdirSync(path, 0o700)
}
