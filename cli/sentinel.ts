/* The entry point of `holdfast-sentinel`. */
import '../shared/io/check-node.ts'
import { runNode } from './run-node.ts'

void runNode('sentinel', process.argv.slice(2), process.argv[1])
