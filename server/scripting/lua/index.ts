/** What the server loads with the first script (io/lua-module.ts). It uses nothing else of this folder. */
export { DebuggedLua } from './debugger/debugged-lua.ts'
export { Lua } from './lua.ts'
