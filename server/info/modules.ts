/** INFO modules. */
import { BUILT_IN_MODULES } from '../../shared/config/built-in-modules.ts'
import { type InfoField, rows } from '../../shared/info/field.ts'
import type { Subject } from './subject.ts'

export const MODULES: readonly InfoField<Subject>[] = [
  rows({
    read: () => BUILT_IN_MODULES,
    line: ({ name, version }) =>
      `module:name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
    labels: () => ({}),
    metrics: [],
  }),
]
