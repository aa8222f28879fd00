/* What `import ... from 'holdfast'` gives, as api.d.ts describes it. This directory must run on Node 20. */
export { startAppliance } from './appliance.ts'
export { startServer } from './server.ts'
