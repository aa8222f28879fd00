/* The entry point of `holdfast-sentinel`. */
import { launch } from './launch/launch.ts'
import { runNode } from './run-node.ts'

void launch(args => runNode('sentinel', args, process.argv[1]))
