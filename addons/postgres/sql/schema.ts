/**
 * Defines the tables and functions in PostgreSQL.
 *
 * Each function is called in a statement of its own, and leaves nothing in the session. So a pooler
 * may switch connections, and a frozen server keeps no row locked.
 *
 * The SQL calls a `LogCursor` an anchor, and an `appendId` a token. Stored names cannot change.
 *
 * Each wait for a lock has a timeout here. After a timeout of the driver, its connection would go on
 * waiting, and a long restore would use up all connections.
 */

/** Raise it only for a change that older servers would misread, as of rows (`rows/row.ts`). They then stop. */
export const schemaVersion = 1

/** Raise it with any change of this file's SQL, and never lower it. `install-schema.ts` says what a revision may change. */
export const schemaRevision = 2

/** `s` is the schema's name in quotes, here and below. */
export function functionsSql(s: string): string {
  return guards(s) + reading(s) + listing(s) + writing(s) + closing(s)
}

export const tablesSql = (s: string): string => `
create table ${s}.schema_version (number integer primary key);
insert into ${s}.schema_version values (${schemaVersion});

create table ${s}.rooms (
  room text collate "C" primary key,
  is_present boolean not null default true, -- false from a drop until the next creation or append
  drops integer not null default 0,
  head bigint not null default 0,           -- the number of the last row in the log
  compacted bigint not null default 0,      -- the head after the last compaction
  refused_at timestamptz,                   -- when an append last found its anchor gone
  digest text                               -- describes the log up to the head, or is null
) with (fillfactor = 70);

create table ${s}.log (
  room text collate "C",
  number bigint,
  token text not null,                      -- unique: after a restore, a number names another row
  xact xid8 not null default pg_current_xact_id(),
  body text,                                -- null in the row that announces a drop
  primary key (room, number)
) with (autovacuum_vacuum_scale_factor = 0.02);
create index on ${s}.log (xact);

-- The authors under which servers have written, while no server uses them.
create table ${s}.authors (
  room text collate "C",
  author text collate "C",
  seq bigint not null,
  xact xid8 not null default pg_current_xact_id(),
  started timestamptz not null default pg_postmaster_start_time(),
  primary key (room, author)
);

create table ${s}.admissions (number integer primary key, body text not null);
`

const guards = (s: string): string => `
-- Fails unless the tables are current, and the caller's clock agrees. A null clock is not checked.
-- Call it before any use of the tables.
create function ${s}.check_fit(clock_ms float8) returns void language plpgsql stable set lock_timeout = '1s' as $$
declare ahead float8 = clock_ms / 1000 - extract(epoch from clock_timestamp());
begin
  if pg_is_in_recovery() then raise 'it is a standby: connect to the primary'; end if;
  -- Locks the tables, so that no restore replaces them after this check.
  perform from ${s}.log, ${s}.rooms where false;
  -- pg_restore creates the keys after the rows. A snapshot from before its commit sees neither.
  if (select count(*) from pg_class where oid in (to_regclass('${s}.log_pkey'), to_regclass('${s}.rooms_pkey'))) < 2 then
    raise 'its tables lack their primary keys, as during a restore: let pg_restore finish';
  end if;
  if abs(ahead) > 15 then
    raise 'its clock and this server''s differ by % seconds, or the statement was that late: check both clocks', round(abs(ahead));
  end if;
end $$;

-- Makes this transaction durable, and bounds its waits.
create function ${s}.prepare_write() returns void language plpgsql as $$
begin
  perform set_config('lock_timeout', '1s', true);
  if current_setting('synchronous_commit') = 'off' then perform set_config('synchronous_commit', 'on', true); end if;
end $$;

create function ${s}.has_anchor(r text, anchor bigint, anchor_token text) returns boolean language plpgsql stable as $$
begin
  return anchor = 0 or exists (select from ${s}.log where room = r and number = anchor and token = anchor_token);
end $$;
`

const reading = (s: string): string => `
-- Returns the rows after the anchor; all rows if the anchor is gone, or on request. Without rows, n is null.
create function ${s}.read(r text, anchor bigint, anchor_token text, is_all boolean, clock_ms float8)
returns table (n bigint, t text, b text, dropped integer, present boolean, anchored boolean) language plpgsql stable as $$
declare
  is_anchored boolean;
  known bigint;
begin
  perform ${s}.check_fit(clock_ms);
  is_anchored = ${s}.has_anchor(r, anchor, anchor_token);
  known = case when is_anchored and not is_all then anchor else 0 end;
  return query select number, token, body, drops, is_present, is_anchored
    from ${s}.rooms left join ${s}.log on log.room = r and number > known where rooms.room = r order by number;
end $$;

-- Returns the rooms with rows that the snapshot "since" did not see, in whatever order they were committed.
-- The epoch changes at a restart, at a recovery from a crash, and when the table is replaced.
create function ${s}.poll(since pg_snapshot, clock_ms float8, out snapshot text, out epoch text, out heads text,
  out version integer) language plpgsql stable
set lock_timeout = '1s' set enable_seqscan = off set plan_cache_mode = force_generic_plan set jit = off as $$
declare seen pg_snapshot = pg_current_snapshot();
begin
  perform ${s}.check_fit(clock_ms);
  snapshot = seen;
  select max(number) into version from ${s}.schema_version;
  select concat_ws(' ', extract(epoch from pg_postmaster_start_time()), extract(epoch from stats_reset),
    pg_relation_filenode(to_regclass('${s}.log'))) into epoch from pg_stat_bgwriter;
  select json_agg(json_build_array(room, token)) into heads from (
    select distinct on (room) room, token from (
      select room, number, token from ${s}.log where xact >= pg_snapshot_xmax(since) and xact < pg_snapshot_xmax(seen)
      union all
      select room, number, token from ${s}.log where xact = any (array(select pg_snapshot_xip(since)))
      offset 0 -- keeps the planner from reading the whole primary key for the order
    ) unseen order by room, number desc
  ) latest;
end $$;
`

const listing = (s: string): string => `
create function ${s}.list(after_room text, count_max bigint) returns table (name text) language plpgsql stable as $$
begin
  perform ${s}.check_fit(null);
  return query select room from ${s}.rooms where is_present and room > after_room order by room limit count_max;
end $$;

create function ${s}.digests(names text[]) returns table (name text, stored text) language plpgsql stable as $$
begin
  perform ${s}.check_fit(null);
  return query select room, digest from ${s}.rooms where is_present and room = any (names);
end $$;

create function ${s}.sizes(names text[]) returns table (name text, bytes bigint) language plpgsql stable as $$
begin
  perform ${s}.check_fit(null);
  return query select room, (select sum(octet_length(body)) from ${s}.log where log.room = rooms.room)
    from ${s}.rooms where is_present and room = any (names);
end $$;

-- It is not stable, so that it sees the rows of a restore for which it has waited.
create function ${s}.read_admissions(first_number integer, count_max integer) returns setof text
language plpgsql set lock_timeout = '1s' as $$
begin
  perform from ${s}.admissions where false;
  if to_regclass('${s}.admissions_pkey') is null then
    raise 'its admissions lack their primary key, as during a restore: let pg_restore finish';
  end if;
  return query select body from ${s}.admissions where number >= first_number order by number limit count_max;
end $$;
`

const writing = (s: string): string => `
-- Does nothing unless the number is the next one.
create function ${s}.append_admission(next_number integer, next_body text) returns void language plpgsql as $$
begin
  perform ${s}.prepare_write();
  insert into ${s}.admissions (number, body) select next_number, next_body
    where next_number = (select coalesce(max(number) + 1, 0) from ${s}.admissions) on conflict (number) do nothing;
end $$;

-- Appends each line of "bodies" as a row, and returns the new head. Returns null if the caller must read first.
-- The purposes "scrub" and "shrink" are compactions: they also delete the rows up to the anchor.
create function ${s}.append(r text, anchor bigint, anchor_token text, known_drops integer, t text, bodies text,
  purpose text, clock_ms float8) returns bigint language plpgsql as $$
declare
  state record;
  added bigint;
begin
  perform ${s}.prepare_write(), ${s}.check_fit(clock_ms);
  select * into state from ${s}.rooms where room = r for update;
  if not found then
    insert into ${s}.rooms (room) values (r) on conflict do nothing;
    select * into state from ${s}.rooms where room = r for update;
  end if;
  if state.drops <> known_drops or not ${s}.has_anchor(r, anchor, anchor_token) then
    update ${s}.rooms set refused_at = now() where room = r;
    return null;
  end if;
  if purpose <> 'add' then
    -- The other compaction may hold values that this one is meant to remove.
    if state.compacted > anchor then return null; end if;
    -- Each compaction deletes the anchors of other servers, and must not starve a slow one.
    if purpose = 'shrink' and state.refused_at > now() - interval '10 seconds' then return null; end if;
    delete from ${s}.log where room = r and number <= anchor;
  end if;
  insert into ${s}.log (room, number, token, body)
    select r, state.head + place, t, line from unnest(string_to_array(bodies, chr(10))) with ordinality lines (line, place);
  get diagnostics added = row_count;
  update ${s}.rooms set head = head + added, is_present = true, digest = null,
    compacted = case when purpose = 'add' then compacted else head + added end where room = r;
  return state.head + added;
end $$;

create function ${s}.create_room(r text) returns void language plpgsql as $$
begin
  perform ${s}.prepare_write(), ${s}.check_fit(null);
  insert into ${s}.rooms (room) values (r) on conflict (room) do update set is_present = true;
end $$;

create function ${s}.drop_room(r text) returns void language plpgsql as $$
declare n bigint;
begin
  perform ${s}.prepare_write(), ${s}.check_fit(null);
  update ${s}.rooms set is_present = false, drops = drops + 1, head = head + 1, digest = null
    where room = r returning head into n;
  if not found then return; end if;
  delete from ${s}.log where room = r;
  delete from ${s}.authors where room = r;
  insert into ${s}.log (room, number, token) values (r, n, gen_random_uuid());
end $$;
`

const closing = (s: string): string => `
-- Stores the digest, unless the caller lacks rows. Hands an author on. Either may be null.
create function ${s}.close_room(r text, anchor bigint, anchor_token text, d text, a text, last_seq bigint)
returns void language plpgsql as $$
begin
  perform ${s}.prepare_write(), ${s}.check_fit(null);
  update ${s}.rooms set digest = d where room = r and head = anchor and d is not null and digest is distinct from d
    and ${s}.has_anchor(r, anchor, anchor_token);
  if a is not null then insert into ${s}.authors values (r, a, last_seq) on conflict do nothing; end if;
end $$;

-- Takes an author whose id has this prefix. After a copy or a restart, its row may be from a backup, and is void.
create function ${s}.take_author(r text, prefix text) returns table (id text, last_seq bigint) language plpgsql as $$
begin
  perform ${s}.prepare_write();
  delete from ${s}.authors where room = r and not (xmin = xact::xid and started = pg_postmaster_start_time());
  return query delete from ${s}.authors where room = r and author = (
    select author from ${s}.authors where room = r and starts_with(author, prefix) limit 1 for update skip locked
  ) returning author, seq;
end $$;
`
