// The log search syntax, and how lines are shown.

import { deepEqual, equal } from 'node:assert/strict';
import {
  joinLines,
  logSearchQuery,
  piecesOf,
  searchLine,
  type LogLine,
} from '../../../cli/dashboard/log-search.ts';

const ask = (typed: string): readonly (readonly string[])[] =>
  [...logSearchQuery({ typed, since: '1h' })].slice(1);

const line = (time: string, text: string): LogLine => ({
  time,
  text,
  namespace: 'shop',
  pod: 'web-0',
  container: 'main',
  node: 'a',
});

describe('a search in logs', () => {
  it('parses words, phrases, regular expressions, scopes and exclusions', () => {
    deepEqual(ask('timeout -health -"no route" /5\\d\\d/ http://a/b'), [
      ['contains', 'timeout'],
      ['not', 'health'],
      ['not', 'no route'],
      ['regexp', '5\\d\\d'],
      ['contains', 'http://a/b'],
    ]);
    deepEqual(ask('deploy/web ns:shop label:app=web status:500'), [
      ['kind', 'Deployment'],
      ['name', 'web'],
      ['namespace', 'shop'],
      ['selector', 'app=web'],
      ['contains', 'status:500'],
    ]);
  });

  it('has an equivalent command line', () => {
    const lineOf = (typed: string): string => searchLine(logSearchQuery({ typed, since: '1h' }));
    equal(
      lineOf('timeout -"it\'s"'),
      `skein logs --all --since 1h --grep timeout --not 'it'\\''s'`,
    );
    equal(lineOf('deploy/web ns:shop'), 'skein logs deployment/web -n shop --since 1h');
    equal(lineOf('pod:web-0 "-x"'), 'skein logs web-0 --all --since 1h --grep=-x');
  });

  it('highlights the matches in each line, including special characters', () => {
    const meant = piecesOf('GET /a?b=(1) get', ['get', '(1)']).filter(({ isMeant }) => isMeant);
    deepEqual(
      meant.map(({ text }) => text),
      ['GET', '(1)', 'get'],
    );
  });

  it('appends new lines without duplicates', () => {
    const [a, b, c] = [line('1', 'a'), line('2', 'b'), line('2', 'c')];
    deepEqual(joinLines([a, b], [b, c], 10), [a, b, c]);
    deepEqual(joinLines([a, b], [b, c], 2), [b, c]);
    const same = [a, b];
    equal(joinLines(same, [b], 10), same);
  });
});
