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
const isOld = major < MAJOR || (major === MAJOR && minor < MINOR)

if (isOld || !isBuiltin('node:ffi')) {
  const found = isOld ? `is Node ${node}` : 'lacks node:ffi or has it switched off'
  console.error(`Holdfast needs Node ${MAJOR}.${MINOR} or later, but ${process.execPath} ${found}.`)
  process.exit(1)
}
