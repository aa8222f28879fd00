/* The rules under "Two sites" in docs/internals/sentinel.md and proxy.md. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const REVIEW = 'sentinel/core/site/review.ts'
const SITES = 'proxy/core/sites.ts'
const SENTINELS = 'simulation/standby/sentinels.test.ts'
const PROXIES = 'simulation/standby/proxies.test.ts'

const ofSentinels = rowsIn(SENTINELS)
const ofProxies = rowsIn(PROXIES)

export const rules: Rule[] = [
  ofSentinels(
    'a passive site never fails over',
    /the alarms/,
    ['sentinel/core/step.ts', 'if (isPassive(master)) return followActiveSite(step, master)', ''],
    ['sentinel/core/step.ts', 'tilt || isPassive(master)', 'tilt'],
    ['sentinel/core/admin/commands.ts', 'null || isPassive(master)', 'null'],
  ),
  {
    name: "the other site's primary gets no hello and no order",
    off: [
      ['sentinel/core/context.ts', 'inst.isRemote &&', 'false &&'],
      ['sentinel/core/monitoring/monitor.ts', '!inst.isRemote &&', ''],
      ['sentinel/core/monitoring/links.ts', 'if (!instance.isRemote)', ''],
    ],
    scenario: [SENTINELS, 'also after a restart or a wipe'],
    fails: /the strangers/,
  },
  ofSentinels('a sentinel never goes back to an earlier site epoch', /the named primary/, [
    REVIEW,
    'isBound ? ours.record :',
    '',
  ]),
  ofSentinels('a sentinel forgets a site epoch that all servers have lost', /the named primary/, [
    REVIEW,
    '&& !isEpochLost(master)',
    '',
  ]),
  ofSentinels('a hello of an earlier site epoch changes nothing', /the switches/, [
    REVIEW,
    '* EPOCHS_PER_SITE_EPOCH',
    '* 0',
  ]),
  ofProxies('a proxy never goes back to an earlier site epoch', /the proxy's primary/, [
    SITES,
    'compareSites(siteOf(each), site) >= 0',
    'true',
  ]),
  ofProxies(
    'a proxy forgets a site epoch that all sentinels of both sites have lost',
    /the proxy's primary/,
    [SITES, 'own.areAllBefore(site)', 'false'],
  ),
  ofProxies('a proxy follows only a site that is paired with its own', /the proxy's primary/, [
    SITES,
    'isPaired && theirs.id === (briefing?.site ?? theirs).id',
    'theirs',
  ]),
  ofProxies('a proxy of a detached site turns clients away', /the readiness/, [
    SITES,
    "this.own.tellOf('detached')",
    'false',
  ]),
  ofProxies("a standby's proxy is not ready while the active site has no primary for long", /the readiness/, [
    'proxy/core/single-shard.ts',
    'this.sites.isPassive',
    'false',
  ]),
  {
    name: 'a forced promotion closes whoever may have lost something',
    off: [['proxy/core/outcomes.ts', '|| hasOptedIn', '']],
    scenario: [PROXIES, 'may have lost something (optional)'],
    fails: /the first that is open/,
  },
]
