// The cases of strings, and of the types that are stored as strings.
import { cases, type Suite } from '../case.ts'
import { fixtures } from './fixtures.ts'

const string = cases(
  `APPEND bytes~ 0123456789
  GET|STRLEN|DIGEST bytes
  GETDEL bytes@
  GETEX bytes EX 1000 ; GETEX bytes PERSIST
  GETRANGE|SUBSTR bytes 5 $n
  SETRANGE bytes~ $any abcdef
  SETRANGE out 5 $value
  SET|GETSET out $value
  SET out v EX 1000 GET
  SETNX new@ v
  SETEX|PSETEX out 1000000 v
  INCR|DECR out
  INCRBY|DECRBY out 7
  INCRBYFLOAT out 0.25
  INCREX out BYINT 2 EX 1000
  LCS root root2
  LCS root root2 LEN|IDX
  MSETNX new@ v other@ v
  MSETEX 2 new@ v other@ v EX 1000`,
  { line: 'GETEX out EX 1000', once: 'SET out v' },
  { line: 'DELEX new@ IFEQ v', before: 'SET new@ v' },
  { line: 'DELIFEQ new@ v', before: 'SET new@ v' },
  { line: 'MGET <<key:$k>>', on: 'keys' },
  { line: 'MSET <<key:$k $k>>', on: 'keys' },
)

const bitmap = cases(`
  BITCOUNT bytes
  BITCOUNT bytes 3 -3 BIT
  BITPOS zeros 1
  BITOP AND|OR|XOR|DIFF|DIFF1|ANDOR|ONE out bytes bytes2
  BITOP NOT out bytes
  BITFIELD bytes~ INCRBY u8 $any 1 SET i32 64 7
  BITFIELD_RO bytes GET u8 $any GET i64 3
  GETBIT bytes $any
  SETBIT bytes~ $any 1`)

const hyperloglog = cases(`
  PFADD hll~ new:$i
  PFADD new@ <<e:$k>>
  PFADD hll~ <<$i:$k>> ; PFCOUNT hll~
  PFCOUNT hll
  PFCOUNT hll hll2
  PFMERGE out hll hll2
  PFDEBUG ENCODING hll`)

export const stringSuites: Suite[] = Object.entries({ string, bitmap, hyperloglog }).map(
  ([group, cases]) => ({ group, fixtures, cases }),
)
