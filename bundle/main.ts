/**
 * `make dist`, and npm's `prepare`. It reports on stderr, because the output of `npm pack` is a file name.
 */
import { bundle } from './bundle.ts'

if (await bundle()) console.error('dist/ is made.')
