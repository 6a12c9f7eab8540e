// A closed Secret: one that was read without its encryption key. It has its name and labels, but no data.

import { SkeinError } from '../../../../runtime/index.ts';

export const isClosed = (object: object): boolean => 'sealed' in object;

export const closed = (): SkeinError =>
  new SkeinError(
    'unavailable',
    'this peer cannot decrypt Secrets until it reaches a voter: try again, or use another peer',
  );
