/** ACL: manages the users and their permissions. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { helpCommand } from '../../../command/help.ts'
import { aclCat } from './acl-cat.ts'
import { aclDeluser } from './acl-deluser.ts'
import { aclDryrun } from './acl-dryrun.ts'
import { aclGenpass } from './acl-genpass.ts'
import { aclGetuser } from './acl-getuser.ts'
import { aclList } from './acl-list.ts'
import { aclLoad } from './acl-load.ts'
import { aclLog } from './acl-log.ts'
import { aclDelrole, aclGetrole, aclRoles, aclSetrole } from './acl-roles.ts'
import { aclSave } from './acl-save.ts'
import { aclSetuser } from './acl-setuser.ts'
import { aclUsers } from './acl-users.ts'
import { aclWhoami } from './acl-whoami.ts'

export const acl = command<CommandContext>({
  name: 'ACL',
  group: 'server',
  since: '6.0.0',
  arity: -2,
  summary: 'Manages users and what they may do.',
  complexity: 'That of the subcommand.',
  flags: ['sentinel'],
  subcommands: [
    aclCat,
    aclDelrole,
    aclDeluser,
    aclDryrun,
    aclGenpass,
    aclGetrole,
    aclGetuser,
    helpCommand({ group: 'server', since: '6.0.0', flags: ['sentinel'] }),
    aclList,
    aclLoad,
    aclLog,
    aclRoles,
    aclSave,
    aclSetrole,
    aclSetuser,
    aclUsers,
    aclWhoami,
  ],
})
