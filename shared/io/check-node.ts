/*
 * Ends the process with one sentence if this Node cannot run Holdfast. Every program imports it first.
 *
 * It has no type annotation, so that the scripts of the build can give it to a Node that reads no TypeScript.
 */
import { isBuiltin } from 'node:module'

/** The first release in which `node:ffi` needs no flag. `engines` in package.json names it too. */
const [MAJOR, MINOR] = [26, 9]

const { node } = process.versions
const [major = 0, minor = 0] = node.split('.').map(Number)
const fault =
  ((major < MAJOR || (major === MAJOR && minor < MINOR)) && `is Node ${node}`) ||
  (!isBuiltin('node:ffi') && 'lacks node:ffi or has it switched off') ||
  (!('Temporal' in globalThis) && 'lacks Temporal, which the builds of nodejs.org have')

if (fault) {
  console.error(`Holdfast needs Node ${MAJOR}.${MINOR} or later, but ${process.execPath} ${fault}.`)
  process.exit(1)
}
