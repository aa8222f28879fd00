import { SearchError } from '../../search/error.ts'
import { textsOf } from '../../search/words.ts'
import { searchCommand } from './search-command.ts'

export const ftCreate = searchCommand({
  name: 'FT.CREATE',
  arity: -4,
  summary: 'Defines an index over the hashes or JSON documents whose keys have one of some prefixes.',
  complexity: 'O(K) for K keys in the database, which are scanned in the background.',
  syntax:
    'index [ON data-type] [PREFIX (count:integer prefix...)] [LANGUAGE language] [SCORE score:double] ' +
    '[FILTER filter] ["LANGUAGE_FIELD" language-field] ["PAYLOAD_FIELD" payload-field] ' +
    '["SCORE_FIELD" score-field] [STOPWORDS (stop-count:integer [stopword...])] [SKIPINITIALSCAN] ' +
    '[TEMPORARY seconds:integer] ' +
    'SCHEMA (field [AS alias] field-type=(TEXT|TAG|NUMERIC|GEO|GEOSHAPE|VECTOR) [option...])...',
  flags: ['write', 'denyoom'],
  run({ db, reply }, args, { catalog }) {
    if (db.index !== 0) throw new SearchError('Cannot create index on db != 0')
    catalog.create(args.text(1), textsOf(args, 2))
    reply.ok()
  },
})
