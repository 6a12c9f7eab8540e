create table if not exists products (name text primary key);
insert into products values ('wool'), ('needles') on conflict do nothing;
create table if not exists photos (name text primary key, checksum text);
