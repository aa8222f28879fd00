// The property tests use the same values in each run; `HOLDFAST_SEED=n` selects others.
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env.HOLDFAST_SEED ?? 20_261_124) })
