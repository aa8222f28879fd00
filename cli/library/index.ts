/* What `import ... from 'holdfast'` gives, as api.d.ts describes it. */
export { startAppliance } from './appliance.ts'
export { startServer } from './server.ts'
