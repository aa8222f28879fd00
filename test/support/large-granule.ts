// Every arena has the granule of a server with the highest maxmemory.
import { CAPACITY_MAX, granuleFor, setGranule } from '../../server/memory/granule.ts'

setGranule(granuleFor(CAPACITY_MAX))
