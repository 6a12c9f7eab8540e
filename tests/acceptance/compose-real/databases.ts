// Recipes for the database images. Like the official ones, they create a user and a database on an empty volume.

import type { ImageRecipe } from './images.ts';

const POSTGRES_HOME = '/usr/lib/postgresql/15';

const POSTGRES_ENTRYPOINT = `#!/bin/sh -e
if [ "$(id -u)" = 0 ]; then
  chown -R postgres:postgres "$PGDATA"; chmod 700 "$PGDATA"
  exec su postgres -c "PATH=$PATH exec $0"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --auth=trust --encoding=UTF8 --username="$POSTGRES_USER" --pwfile=/tmp/password
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo "create database $POSTGRES_DB" | postgres --single postgres
fi
exec postgres -c listen_addresses='*' -c jit=off`;

/** This machine's PostgreSQL, as in hub-images.ts. */
export const POSTGRES: ImageRecipe = {
  name: 'postgres',
  env: { POSTGRES_ENTRYPOINT },
  script: `add_user postgres 999 /var/lib/postgresql
    for program in postgres initdb pg_isready; do add_programs / ${POSTGRES_HOME}/bin/$program; done
    # It names the libraries outside the standard directories.
    add_files / /etc/ld.so.cache
    add_files / /usr/share/postgresql/15 /usr/share/zoneinfo/UTC /usr/share/zoneinfo/GMT \\
      ${POSTGRES_HOME}/lib/plpgsql.so ${POSTGRES_HOME}/lib/dict_snowball.so
    install -d -o 999 -g 999 root/var/run/postgresql root/var/lib/postgresql/data
    add_script entrypoint "$POSTGRES_ENTRYPOINT"
    commit empty 15 --config.entrypoint=entrypoint --config.stopsignal=SIGINT --config.exposedports=5432/tcp \\
      --config.env=PATH=/usr/local/bin:/bin:${POSTGRES_HOME}/bin \\
      --config.env=PGDATA=/var/lib/postgresql/data --config.volume=/var/lib/postgresql/data`,
};

const MARIADB_ENTRYPOINT = `#!/bin/sh -e
chown -R mysql:mysql /var/lib/mysql
if [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --user=mysql --datadir=/var/lib/mysql --skip-test-db --skip-name-resolve
  mariadbd --user=mysql --bootstrap <<SQL
flush privileges;
create database $MARIADB_DATABASE;
grant all on $MARIADB_DATABASE.* to '$MARIADB_USER'@'%' identified by '$MARIADB_PASSWORD';
SQL
fi
exec mariadbd --user=mysql --skip-name-resolve`;

export const MARIADB: ImageRecipe = {
  name: 'mariadb',
  env: { MARIADB_ENTRYPOINT },
  script: `add_user mysql 999 /var/lib/mysql
    add_programs "$PACKAGES/debian" /usr/sbin/mariadbd /usr/bin/mariadb-admin /usr/bin/my_print_defaults /usr/bin/resolveip
    add_files "$PACKAGES/debian" /usr/bin/mariadb-install-db /usr/share/mysql
    install -d -o 999 -g 999 root/run/mysqld root/var/lib/mysql
    add_script entrypoint "$MARIADB_ENTRYPOINT"
    commit empty 10.11 --config.entrypoint=entrypoint --config.exposedports=3306/tcp --config.volume=/var/lib/mysql`,
};
