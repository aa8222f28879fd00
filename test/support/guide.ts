/* The commands of a guide, and the output that it shows for them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'

export interface Step {
  command: string
  shown: string
}

export function pageOf(name: string): string {
  return readFileSync(join(import.meta.dirname, '../..', name), 'utf8')
}

/** Those of the page's `console` blocks, where a command begins with a prompt. */
export function stepsOf(name: string): Step[] {
  return [...pageOf(name).matchAll(/^```console\n(.*?)^```/gms)].flatMap(([, block]) =>
    block!
      .split(/^\$ /m)
      .slice(1)
      .map(step => ({ command: step.slice(0, step.indexOf('\n')), shown: step.slice(step.indexOf('\n')) })),
  )
}

function tidy(text: string): string {
  return stripVTControlCharacters(text)
    .replace(/[ \t\r]+/g, ' ')
    .replace(/ ?\n\s*/g, '\n')
    .trim()
}

/**
 * Whether a command's output is what the guide shows. A line `...` stands for any lines, and within a line it
 * stands for any text. Numbers of two digits or more may differ, and so may the widths of columns.
 */
export function isShown({ shown }: Step, output: string): boolean {
  const patternOf = (line: string): string =>
    line
      .split('...')
      .map(text => text.replace(/[^\w ]/g, '\\$&').replace(/\d{2,}/g, '\\d+'))
      .join('.*')
  const lines = tidy(shown).split('\n')
  const pattern = lines.map(line => (line === '...' ? '(?:.*\\n)*?' : `${patternOf(line)}\\n`))
  return new RegExp(`^${pattern.join('')}$`).test(`${tidy(output)}\n`)
}

/** Runs the step's command once, or with `tries` until it prints what the guide shows. */
export async function follow(step: Step, run: (command: string) => Promise<string>, tries = 1) {
  for (let left = tries - 1; ; left--, await sleep(500)) {
    const output = await run(step.command)
    if (isShown(step, output)) return output
    if (left === 0) throw new Error(`$ ${step.command}\n${output}\nThe guide shows:${step.shown}`)
  }
}
