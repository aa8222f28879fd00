/** The names that SCORER and `search-default-scorer` take. */
export const SCORERS = [
  'BM25STD',
  'BM25STD.NORM',
  'BM25STD.TANH',
  'BM25',
  'TFIDF',
  'TFIDF.DOCNORM',
  'DISMAX',
  'DOCSCORE',
  'HAMMING',
] as const
export type Scorer = (typeof SCORERS)[number]
