/** Users and settings that belong to the deployment (docs/shared-config.md). */
import { type Directive, directive } from '../../../shared/config/directive.ts'
import { bool } from '../../../shared/config/kinds.ts'
import { baseName } from '../kinds.ts'

export const sharing: readonly Directive[] = [
  directive({
    name: 'shared-config',
    kind: bool(),
    default: 'no',
    flags: ['immutable'],
    about: 'whether changes of users, scripts and shared directives [reach all servers](shared-config.md)',
  }),
  directive({
    name: 'shared-config-state-file',
    kind: baseName('shared-config-state-file', 'filename'),
    default: 'shared-config.state',
    flags: ['immutable'],
    about: 'the file in `dir` that has those changes, and what the configuration said at the last start',
  }),
  directive({
    name: 'shared-config-same-files',
    kind: bool(),
    default: 'no',
    flags: ['immutable'],
    about:
      'all servers start from the latest version of one configuration, so that one without a state file ' +
      'can [detect an edited configuration](shared-config.md#what-wins) too',
  }),
]
