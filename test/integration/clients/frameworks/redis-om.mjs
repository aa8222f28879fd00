/* A catalogue of albums with Redis OM, once in JSON documents and once in hashes. */
import assert from 'node:assert/strict'
import { isBefore, library, url } from './program.mjs'

const { Repository, Schema } = library('redis-om')
const client = await library('redis').createClient({ url }).connect()

const fields = {
  title: { type: 'text', sortable: true },
  artist: { type: 'string' },
  genres: { type: 'string[]' },
  year: { type: 'number', sortable: true },
  sold: { type: 'boolean' },
  added: { type: 'date' },
  studio: { type: 'point' },
}
const berlin = { longitude: 13.4, latitude: 52.5 }
const lisbon = { longitude: -9.1, latitude: 38.7 }

function album(title, artist, genres, year, studio) {
  return { title, artist, genres, year, studio, sold: year < 2000, added: new Date(Date.UTC(year, 0)) }
}

for (const dataStructure of ['JSON', 'HASH']) {
  const albums = new Repository(new Schema(`album-${dataStructure}`, fields, { dataStructure }), client)
  const titles = async search => (await search.sortAscending('year').return.all()).map(({ title }) => title)
  const where = field => albums.search().where(field)
  await albums.createIndex()
  if (isBefore) {
    await albums.save('1', album('Running Water', 'A-Side', ['folk', 'blues'], 1971, lisbon))
    await albums.save('2', album('Cold Water Blues', 'The Lamps', ['blues'], 1994, berlin))
    await albums.save('3', album('Night Trains', 'The Lamps', ['hip hop'], 2012, berlin))
  }
  assert.equal(await albums.search().return.count(), 3)
  assert.deepEqual(await titles(where('title').matches('runs')), ['Running Water'])
  assert.deepEqual(await titles(where('title').matchesExactly('cold water')), ['Cold Water Blues'])
  assert.deepEqual(await titles(where('artist').equals('A-Side')), ['Running Water'])
  assert.deepEqual(await titles(where('genres').contains('blues').and('year').gt(1971)), ['Cold Water Blues'])
  assert.deepEqual(await titles(where('sold').false().or('artist').not.equals('The Lamps')), [
    'Running Water',
    'Night Trains',
  ])
  assert.deepEqual(await titles(where('added').after(new Date('2000-01-01'))), ['Night Trains'])
  const near = where('studio').inRadius(circle => circle.origin(-9, 38.7).radius(50).kilometers)
  assert.deepEqual(await titles(near), ['Running Water'])
  assert.equal((await albums.search().return.max('year')).title, 'Night Trains')
  if (isBefore) continue
  await albums.save({ ...(await albums.fetch('3')), title: 'Night Water' })
  await albums.remove('1')
  assert.deepEqual(await titles(where('title').matches('water')), ['Cold Water Blues', 'Night Water'])
  await albums.dropIndex()
}
await client.quit()
