/* Scripts about commands, their replies, and the values that a script returns. */
import { readCases } from './read-cases.ts'

export const replyCases: string[] = readCases(String.raw`
local t={} t[1]={map={a=1,b={map={x='y'}}}} return t
redis.setresp(3) return {map={a=1,b={1,2,{map={c={set={d=true}}}}}}}
return {map={}}
return {set={}}
return {set={a=true,b=1}}
return {map={[1]='x',y={ok='fine'}}}
return {map=1,1}
return {double=1/0}
return {double='x',5}
return {double=3}
return {big_number=123}
return {big_number='12' .. string.char(13, 10) .. '3'}
return {big_number='12\\r\\n3'}
return {verbatim_string={format='txt',string='abc'}}
return {verbatim_string={format='markdown',string='abc'}}
return {verbatim_string={string='abc'}}
return {verbatim_string='x'}
return {ok='a\\r\\nb'}
return {err='a\\r\\nb'}
return {err='-ERR x'}
return {err=''}
return {ok=''}
return {err='x',ok='y'}
return {ok='x',double=1}
redis.setresp(3) return true
redis.setresp(3) return false
redis.setresp(3) return nil
redis.setresp(3) return redis.call('get','nokey')
redis.setresp(3) local x=redis.call('get','nokey') return type(x)
redis.setresp(2) local x=redis.call('get','nokey') return type(x)
redis.call('del','h') redis.call('hset','h','f','v') redis.setresp(3) local x=redis.call('hgetall',
  'h') return {type(x.map), x.map.f}
redis.call('del','h') redis.call('hset','h','f','v') redis.setresp(3) return redis.call('hgetall','h')
redis.call('del','h') redis.call('hset','h','f','v') return redis.call('hgetall','h')
redis.call('del','s') redis.call('sadd','s','m') redis.setresp(3) local x=redis.call('smembers',
  's') return {type(x.set), tostring(x.set.m)}
redis.call('del','s') redis.call('sadd','s','m') redis.setresp(3) return redis.call('smembers','s')
redis.call('del','z') redis.call('zadd','z',1.5,'m') redis.setresp(3) local x=redis.call('zscore',
  'z','m') return {type(x),x.double*2}
redis.call('del','z') redis.call('zadd','z',1.5,'m') redis.setresp(3) return redis.call('zscore','z','m')
redis.call('del','z') redis.call('zadd','z',1.5,'m') return redis.call('zrange','z',0,-1,'withscores')
redis.call('del','z') redis.call('zadd','z',1.5,'m') redis.setresp(3) return redis.call('zrange',
  'z',0,-1,'withscores')
redis.setresp(3) return redis.call('debug','protocol','bignum')
redis.setresp(3) return redis.call('debug','protocol','true')
redis.setresp(3) return redis.call('debug','protocol','verbatim')
redis.setresp(3) return redis.call('debug','protocol','double')
redis.setresp(3) return redis.call('debug','protocol','null')
redis.setresp(3) return redis.call('debug','protocol','map')
redis.setresp(3) return redis.call('debug','protocol','set')
redis.setresp(3) return redis.call('debug','protocol','attrib')
return redis.call('debug','protocol','attrib')
return redis.call('debug','protocol','bignum')
return redis.call('debug','protocol','verbatim')
return redis.call('debug','protocol','map')
return redis.call('debug','protocol','double')
redis.call('set','big',string.rep('x',300000)) return #redis.call('get','big')
redis.call('set','big',string.rep('x',70000)) return redis.call('get','big') == string.rep('x',70000)
redis.call('del','l') for i=1,3000 do redis.call('rpush','l',i) end local t=redis.call('lrange','l',
  0,-1) return {#t,t[3000]}
redis.call('del','l') for i=1,30000 do redis.call('rpush','l','element'..i) end local 
  t=redis.call('lrange','l',0,-1) return {#t,t[30000]}
local t={} for i=1,5000 do t[i]=i end redis.call('del','l') return redis.call('rpush','l',unpack(t))
local t={} for i=1,7000 do t[i]=i end redis.call('del','l') return redis.call('rpush','l',unpack(t))
return {KEYS[1],KEYS[2],KEYS[3],ARGV[1],ARGV[2],ARGV[3]}
return 'bin\\0\\1\\255x'
redis.call('set','b\\0\\255','\\0\\1\\2') return redis.call('get','b\\0\\255')
return {1,2,{3,{4,{5,'six',{7}}}},false,8}
return {1,2,nil,4}
return {'a',true,1.99,-1.99,'b'}
return {[1]='a',[3]='c',x=5}
return {{},{{}}}
redis.call('select',5) redis.call('set','kk','in5') return redis.call('get','kk')
return redis.call('get','kk')
redis.call('swapdb',0,5) return redis.call('get','kk')
redis.call('flushall') return 1
return redis.call('incr','ctr')
return redis.call('object','encoding','ctr')
return redis.call('command','count')>100
return redis.call('set','a','b','EX')
return redis.pcall('set','a','b','EX')
return redis.call('set','a','b','EX','0')
return redis.call('publish','ch','msg')
return redis.call('bitop','and','d','a')
return redis.call('script','load','return 1')
return redis.call('quit')
return redis.call('hello')
return redis.call('hello',3)
return redis.call('auth','x')
return redis.call('watch','x')
return redis.call('exec')
return redis.call('discard')
return redis.call('reset')
return redis.call('monitor')
return redis.call('keys','*zz*')
return redis.call('randomkey')
return redis.call('scan',0,'match','zz*')
return redis.call('lolwut') ~= nil
return redis.call('client','id')
return redis.call('client','getname')
return redis.call('client','setname','x')
return redis.call('memory','usage','nokey')
return redis.call('dump','nokey')
return redis.call('restore','nokey')
return redis.call('debug','jmap')
return redis.call('shutdown')
return redis.call('bgsave')
return redis.call('save')
return redis.call('slaveof','no','one')
return redis.call('psync')
return redis.call('acl','whoami')
return redis.call('latency','reset')
return redis.call('slowlog','len') >= 0
return redis.call('echo','hi')
return redis.call('ping','hi')
return redis.call('dbsize') >= 0
return redis.call('type','nokey')
return redis.call('sort','nokey')
return redis.call('spop','nokey',5)
return redis.call('lpop','nokey')
return redis.call('lpop','nokey',5)
return redis.call('lmpop',1,'a1','left')
return redis.call('config','set','maxmemory','0')
return redis.call('subscribe')
return redis.call('geoadd','g',1,2,'m')
return redis.call('geopos','g','m','n')
return redis.call('pfadd','hll','a','b')
return redis.call('mget','nokey1','nokey2')
return redis.call('hmget','nokey1','f','g')
return redis.call('setbit','bm',7,1)
local lines = redis.call('object','help') return {type(lines[1]), type(lines[1].ok), lines[#lines - 1]}
return redis.call('object','freq','ctr')
redis.call('sadd','unsorted','b','aa','c','a') return redis.call('sort','unsorted','by','_')
local a = {} for i = 1, 7997 do a[i] = i end return redis.call('rpush', 'wide', unpack(a))
local a = {} for i = 1, 7999 do a[i] = i end return #redis.call('mget', unpack(a))
redis.log(redis.LOG_WARNING,'x') return 1
`)
