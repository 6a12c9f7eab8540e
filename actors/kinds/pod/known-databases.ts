// Recognises the container of a well-known database, whose files two servers must never share. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';

/** A command that starts a well-known database or broker, directly or as the last step of a script. */
const SERVER_COMMAND =
  /(^|\bexec |\bsh -\w*c |entrypoint\S* |(&&|;|\n)\s*)(\S*\/)?(postgres|mysqld|mariadbd|mongod|memcached|etcd|influxd|minio server|(redis|valkey|keydb|rabbitmq|nats|clickhouse)-server)( [^;&\n]*)?\s*$/;

/** The last segments of the names of images whose own command is a database. */
const IMAGES: ReadonlySet<string> = new Set(
  `cassandra clickhouse clickhouse-server couchdb elasticsearch etcd influxdb keydb mariadb meilisearch mongo mongodb
  mongodb-community-server mysql mysql-server neo4j opensearch percona percona-server pgautoupgrade pgvecto-rs pgvector
  postgis postgres postgresql qdrant rabbitmq redis redis-stack redis-stack-server timescaledb timescaledb-ha
  valkey`.split(/\s+/),
);

/** Where these databases keep their files, also in an image that is built from theirs. */
const DATA_PATH =
  /^\/(var\/lib\/(postgresql|mysql|mongodb|clickhouse|cassandra|influxdb2?|rabbitmq)|data\/db|var\/opt\/mssql|bitnami\/(postgresql|mysql|mariadb|mongodb|redis))(\/|$)/;

export const startsDatabase = (words: readonly string[]): boolean =>
  SERVER_COMMAND.test(words.join(' '));

const imageNameOf = (image: string): string =>
  image.split('@')[0]!.split('/').at(-1)!.split(':')[0]!;

const writesDataPath = ({ volumeMounts = [] }: Readonly<Container>): boolean =>
  volumeMounts.some(({ mountPath, readOnly }) => !readOnly && DATA_PATH.test(mountPath));

/** A database's image with another command, such as `psql`, runs no server. */
export function runsDatabaseServer(container: Readonly<Container>): boolean {
  const { image = '', command = [], args = [] } = container;
  const words = [...command, ...args];
  if (startsDatabase(words)) return true;
  // The entrypoints of these images pass a command that begins with a flag to their own program.
  const runsOwnProgram = words.length === 0 || words[0]!.startsWith('-');
  return runsOwnProgram && (IMAGES.has(imageNameOf(image)) || writesDataPath(container));
}

export const isKnownDatabase = (container: Readonly<Container>): boolean =>
  runsDatabaseServer(container) || writesDataPath(container);
