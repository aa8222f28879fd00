/* The entry point of `holdfast-server`. It keeps its name: a link called redis-sentinel is a sentinel. */
import { launch } from './launch/launch.ts'
import { runNode } from './run-node.ts'

void launch(args => runNode('server', args, process.argv[1]))
