// Validates the name of a storage driver: a domain of at most 63 characters, in upper or lower case.

import { subdomainProblems } from '../../values/name-rules.ts';

const LENGTH_LIMIT = 63;

export const driverNameProblems = (name: string): readonly string[] => [
  ...(name.length > LENGTH_LIMIT ? [`must be no more than ${LENGTH_LIMIT} characters`] : []),
  ...subdomainProblems(name.toLowerCase()),
];
