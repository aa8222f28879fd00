/* The entry point of `holdfast-server`. It keeps its name: a link called redis-sentinel is a sentinel. */
import '../shared/io/check-node.ts'
import { runNode } from './run-node.ts'

void runNode('server', process.argv.slice(2), process.argv[1])
