// The JSON commands as conversations, with what they log and publish.
import { beforeEach, expect, it } from 'vitest'
import { jsonCommands } from '../../../../server/commands/json/index.ts'
import { ServerRoom } from '../server-room.ts'

let room: ServerRoom
beforeEach(() => {
  room = new ServerRoom({}, jsonCommands)
})

function expectConversation(conversation: string): void {
  const text = conversation.trim().replace(/\n +/g, '\n')
  expect(room.replay(text)).toBe(text)
}

it('a document keeps its order, its 64-bit integers and its kinds of numbers', () => {
  expectConversation(String.raw`
    > JSON.SET d $ {"z":1.0,"2":9007199254740993,"a":[1e2,-0,0.10],"s":"\u0041\/\n","z":2.50}
    +OK
    log: JSON.SET d $ {"z":1.0,"2":9007199254740993,"a":[1e2,-0,0.10],"s":"\u0041\/\n","z":2.50}
    event: 0 new d
    event: 0 json.set d
    > JSON.GET d
    "{"z":2.5,"2":9007199254740993,"a":[100.0,-0.0,0.1],"s":"A/\n"}"
    > JSON.TYPE d $.*
    ["number" "integer" "array" "string"]
    > TYPE d
    +ReJSON-RL
    > JSON.NUMINCRBY d $["2"] 2
    "[9007199254740995]"
    log: JSON.NUMINCRBY d $["2"] 2
    event: 0 json.numincrby d
    > JSON.NUMMULTBY d .z 2
    "5.0"
    log: JSON.NUMMULTBY d .z 2
    event: 0 json.nummultby d
    > JSON.NUMPOWBY d $["2"] 2
    -ERR numeric overflow
    > JSON.SET f $ [0.123456789,2] FPHA FP16
    +OK
    log: JSON.SET f $ [0.123456789,2] FPHA FP16
    event: 0 new f
    event: 0 json.set f
    > JSON.GET f
    "[0.1235,2.0]"`)
})

it('a path with $ answers for all matches, and a legacy path for one', () => {
  expectConversation(`
    > JSON.SET d . {"a":[1,2,3],"b":{"a":"xy"}}
    +OK
    log: JSON.SET d . {"a":[1,2,3],"b":{"a":"xy"}}
    event: 0 new d
    event: 0 json.set d
    > JSON.GET d $..a
    "[[1,2,3],"xy"]"
    > JSON.GET d ..a
    "[1,2,3]"
    > JSON.GET d $.none
    "[]"
    > JSON.GET d .none
    -ERR Path '.none' does not exist
    > JSON.GET d .a[-1] b.a
    "{".a[-1]":3,"b.a":"xy"}"
    > JSON.GET d .a[0] $.a[1:]
    "{".a[0]":[1],"$.a[1:]":[2,3]}"
    > JSON.GET d INDENT > NEWLINE | SPACE _ .b
    "{|>"a":_"xy"|}"
    > JSON.ARRLEN d $..a
    [:3 (nil)]
    > JSON.ARRLEN d .b
    -ERR Path '.b' does not exist or not an array
    > JSON.STRLEN d $..a
    [(nil) :2]
    > JSON.OBJKEYS d
    ["a" "b"]
    > JSON.OBJLEN d $.*
    [(nil) :1]
    > JSON.MGET d none $.b.a
    ["["xy"]" (nil)]
    event: 0 keymiss none
    > JSON.RESP d
    [+{ "a" [+[ :1 :2 :3] "b" [+{ "a" "xy"]]
    > JSON.DEBUG MEMORY d .a
    :7`)
})

it('filters compare, combine and match', () => {
  expectConversation(`
    > JSON.SET d $ {"max":5,"l":[{"n":1,"s":"ab"},{"n":5.0,"s":"ba"},{"n":9}]}
    +OK
    log: JSON.SET d $ {"max":5,"l":[{"n":1,"s":"ab"},{"n":5.0,"s":"ba"},{"n":9}]}
    event: 0 new d
    event: 0 json.set d
    > JSON.GET d $.l[?(@.n>=$.max)].n
    "[5.0,9]"
    > JSON.GET d $.l[?(@.n==5||@.s=="ab")].s
    "["ab","ba"]"
    > JSON.GET d $.l[?(@.s=~"^b"&&@.n!=1)].s
    "["ba"]"
    > JSON.GET d $.l[?(@.s)].n
    "[1,5.0]"
    > JSON.GET d $.l[?(@.s=~"(")]
    "[]"
    > JSON.GET d $.l[?(@.n
    -ERR Error occurred on position 9 of the path, expected a comparison, '&&', '||' or ')'`)
})

it('JSON.SET adds to objects only, and keeps the expiry', () => {
  expectConversation(`
    > JSON.SET d $.a 1
    -ERR new objects must be created at the root
    > JSON.SET d $ {} XX
    (nil)
    > JSON.SET d $ {"l":[]}
    +OK
    log: JSON.SET d $ {"l":[]}
    event: 0 new d
    event: 0 json.set d
    > EXPIRE d 100
    :1
    log: PEXPIREAT d 1700000100000
    event: 0 expire d
    > JSON.SET d $.a 1 NX
    +OK
    log: JSON.SET d $.a 1 NX
    event: 0 json.set d
    > JSON.SET d $.a 2 NX
    (nil)
    > JSON.SET d $.b.c 1
    (nil)
    > JSON.SET d $.l[0] 1
    -ERR array index out of range
    > JSON.SET d $ {"a":
    -ERR EOF while parsing a value at line 1 column 5
    > JSON.SET d $ 1e999
    -ERR number out of range at line 1 column 5
    > JSON.SET d $ 01
    -ERR invalid number at line 1 column 2
    > JSON.SET d $ true
    +OK
    log: JSON.SET d $ true
    event: 0 json.set d
    > TTL d
    :100
    > SET s text
    +OK
    log: SET s text
    event: 0 new s
    event: 0 set s
    > JSON.SET s $ 1
    -WRONGTYPE Operation against a key holding the wrong kind of value`)
})

it('arrays, strings and booleans change in place', () => {
  expectConversation(`
    > JSON.SET d $ {"l":[1],"s":"a","b":true}
    +OK
    log: JSON.SET d $ {"l":[1],"s":"a","b":true}
    event: 0 new d
    event: 0 json.set d
    > JSON.ARRAPPEND d $.* 2 "x"
    [:3 (nil) (nil)]
    log: JSON.ARRAPPEND d $.* 2 "x"
    event: 0 json.arrappend d
    > JSON.ARRINSERT d .l -1 null
    :4
    log: JSON.ARRINSERT d .l -1 null
    event: 0 json.arrinsert d
    > JSON.ARRINSERT d .l 9 null
    -ERR index out of bounds
    > JSON.ARRINDEX d $.l "x"
    [:3]
    > JSON.ARRPOP d $.l 0
    ["1"]
    log: JSON.ARRPOP d $.l 0
    event: 0 json.arrpop d
    > JSON.ARRTRIM d .l 1 -1
    :2
    log: JSON.ARRTRIM d .l 1 -1
    event: 0 json.arrtrim d
    > JSON.STRAPPEND d $.s "b"
    [:2]
    log: JSON.STRAPPEND d $.s "b"
    event: 0 json.strappend d
    > JSON.TOGGLE d $.b
    [:0]
    log: JSON.TOGGLE d $.b
    event: 0 json.toggle d
    > JSON.GET d
    "{"l":[null,"x"],"s":"ab","b":false}"
    > JSON.CLEAR d $.*
    :1
    log: JSON.CLEAR d $.*
    event: 0 json.clear d
    > JSON.DEL d $["s","b"]
    :2
    log: JSON.DEL d $["s","b"]
    event: 0 json.del d
    > JSON.DEL d $.none
    :0
    > JSON.FORGET d
    :1
    log: JSON.FORGET d
    event: 0 json.del d
    > EXISTS d
    :0
    event: 0 keymiss d`)
})

it('JSON.MERGE is a merge patch', () => {
  expectConversation(`
    > JSON.MERGE d $ {"a":{"b":1,"c":2},"l":[1]}
    +OK
    log: JSON.MERGE d $ {"a":{"b":1,"c":2},"l":[1]}
    event: 0 new d
    event: 0 json.merge d
    > JSON.MERGE d $ {"a":{"b":null,"d":{"e":null}},"l":[2]}
    +OK
    log: JSON.MERGE d $ {"a":{"b":null,"d":{"e":null}},"l":[2]}
    event: 0 json.merge d
    > JSON.MERGE d $.new 1
    +OK
    log: JSON.MERGE d $.new 1
    event: 0 json.merge d
    > JSON.GET d
    "{"a":{"c":2,"d":{}},"l":[2],"new":1}"`)
})

it('JSON.MSET checks all writes first, and logs only those that it made', () => {
  expectConversation(`
    > JSON.MSET a $ {"l":[0]} b $ 2
    +OK
    log: JSON.MSET a $ {"l":[0]} b $ 2
    event: 0 new a
    event: 0 json.mset a
    event: 0 new b
    event: 0 json.mset b
    > JSON.MSET a $ 1 b $ nonsense
    -ERR expected value at line 1 column 2
    > JSON.MSET a $.l {} a $.l[0] 1 b $ 3
    (nil)
    log: JSON.MSET a $.l {} b $ 3
    event: 0 json.mset a
    event: 0 json.mset b
    > JSON.MGET a b .
    ["{"l":{}}" "3"]`)
})

it('RESP3 has values in place of their texts', () => {
  room.say('HELLO 3')
  expectConversation(`
    > JSON.SET d $ {"a":[1,2.5,true,null]}
    +OK
    log: JSON.SET d $ {"a":[1,2.5,true,null]}
    event: 0 new d
    event: 0 json.set d
    > JSON.GET d FORMAT EXPAND $ $.a[0]
    [[["a" [:1 ,2.5 #t (nil)]]] [:1]]
    > JSON.NUMINCRBY d $.a[*] 1
    [:2 ,3.5 (nil) (nil)]
    log: JSON.NUMINCRBY d $.a[*] 1
    event: 0 json.numincrby d
    > JSON.TYPE d $.a
    [["array"]]
    > JSON.ARRPOP d FORMAT EXPAND $.a 1
    [,3.5]
    log: JSON.ARRPOP d $.a 1
    event: 0 json.arrpop d`)
})
