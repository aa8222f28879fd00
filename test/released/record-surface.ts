/*
 * Adds the surface of a checkout, by default this one after `make dist`, to surface.txt. It removes no line.
 *
 *   node test/released/record-surface.ts [checkout]
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { surfaceOf } from './survey.ts'
import { here } from './tree.ts'

const path = join(import.meta.dirname, 'surface.txt')
const before = readFileSync(path, 'utf8').split('\n').filter(Boolean)
const all = [...new Set([...before, ...(await surfaceOf(resolve(process.argv[2] ?? here)))])].sort()
writeFileSync(path, `${all.join('\n')}\n`)
console.log(`${all.length - before.length} lines added, ${all.length} in all.`)
