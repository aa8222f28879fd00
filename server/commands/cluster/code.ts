/** The longer subcommands of CLUSTER, which a server loads with the first. */

export { assign, flushSlots, keyByKeyRefusal, setSlot } from './assign-slots.ts'
export { meet, replicate, reset, setConfigEpoch } from './change-members.ts'
export { migrateSlots, replyMigrations, syncSlots } from './migrate-slots.ts'
export {
  countFailureReports,
  replyLinks,
  replyNodes,
  replyReplicas,
  replyShards,
  replySlots,
} from './reply-views.ts'
