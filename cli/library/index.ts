/* What `import ... from 'holdfast'` gives, as api.d.ts describes it. It must run without node:ffi. */
export { startAppliance } from './appliance.ts'
export { startServer } from './server.ts'
