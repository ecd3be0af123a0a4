-- The mirror's tables and views. Idempotent: applied at every start, which also upgrades an earlier database.
--
-- The node decides statuses, eligibility and terms of use, and the tables store its answers. The views use the
-- database's clock only to retract an answer whose time has run out, so a stopped mirror grants nothing new.

CREATE TABLE IF NOT EXISTS mirror_state (
    one          boolean PRIMARY KEY DEFAULT true CHECK (one),
    channel      text NOT NULL,        -- genesis hash: another ledger needs another database
    load_height  bigint NOT NULL,      -- height at which the initial load began
    load_known   timestamptz NOT NULL, -- and its ledger time
    load_cursor  text,                 -- next page of the initial load of authorizations; NULL once it is complete
    event_cursor text                  -- the same as aeo_cursor
);
-- Authorizations and control results have a feed each, so that a backlog of documents delays no suspension.
ALTER TABLE mirror_state
    ADD COLUMN IF NOT EXISTS contact_at      timestamptz, -- when the last page was stored, by the database's clock
    ADD COLUMN IF NOT EXISTS ledger_time     timestamptz, -- of the last page
    ADD COLUMN IF NOT EXISTS cut_off_since   timestamptz, -- of the last page; NULL: the node had a quorum
    ADD COLUMN IF NOT EXISTS aeo_cursor      text,
    ADD COLUMN IF NOT EXISTS aeo_listing     bigint NOT NULL DEFAULT 0, -- number of the feed's resets
    ADD COLUMN IF NOT EXISTS aeo_as_of       timestamptz, -- the node's time when the copy last equalled the node
    ADD COLUMN IF NOT EXISTS results_cursor  text,
    ADD COLUMN IF NOT EXISTS results_listing bigint NOT NULL DEFAULT 0,
    ADD COLUMN IF NOT EXISTS results_as_of   timestamptz;

-- One row per authorization, as last recorded.
CREATE TABLE IF NOT EXISTS aeo_authorization (
    member            text NOT NULL,
    number            text NOT NULL,
    operator          text NOT NULL, -- lookup tag
    identifier_scheme text,          -- where the member's law publishes the identifier
    identifier        text,
    types             text[] NOT NULL,
    roles             text[] NOT NULL,
    consent           boolean NOT NULL,
    valid_from        date NOT NULL,
    valid_until       date, -- last day; NULL: until it is ended
    status            text NOT NULL,
    recorded_at       timestamptz NOT NULL, -- ledger time of the last transition
    height            bigint NOT NULL,      -- and the height of its block
    PRIMARY KEY (member, number)
);
CREATE INDEX IF NOT EXISTS aeo_authorization_operator ON aeo_authorization (operator);
CREATE INDEX IF NOT EXISTS aeo_authorization_identifier
    ON aeo_authorization (identifier_scheme, identifier);

-- The whole history: who asserted what, from when on, recorded when.
CREATE TABLE IF NOT EXISTS aeo_transition (
    sequence     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, -- of one authorization: as recorded
    transaction  text NOT NULL UNIQUE, -- the ledger's: the same news twice is one row
    member       text NOT NULL,
    number       text NOT NULL,
    action       text NOT NULL,
    effective_at timestamptz NOT NULL,
    reason       text,
    reference    text NOT NULL,
    recorded_at  timestamptz NOT NULL,
    height       bigint NOT NULL,
    status       text NOT NULL, -- with this transition, as all that follows
    types        text[] NOT NULL,
    roles        text[] NOT NULL,
    consent      boolean NOT NULL,
    valid_until  date,
    FOREIGN KEY (member, number) REFERENCES aeo_authorization
);
-- The first day of the transition's period, which a renewal or a correction changes; NULL: that of the grant.
ALTER TABLE aeo_transition ADD COLUMN IF NOT EXISTS valid_from date;
CREATE INDEX IF NOT EXISTS aeo_transition_authorization
    ON aeo_transition (member, number, sequence);

-- The node's last answer on each authorization. Query aeo_standing instead.
CREATE TABLE IF NOT EXISTS aeo_answer (
    member       text NOT NULL,
    number       text NOT NULL,
    types        text[] NOT NULL,
    roles        text[] NOT NULL,
    consent      boolean NOT NULL,
    valid_from   date NOT NULL,
    valid_until  date,
    standing     text NOT NULL,
    since        timestamptz NOT NULL,
    eligible     boolean, -- NULL only during the upgrade of an earlier database
    reason       text,
    arrangements jsonb,
    as_of        timestamptz NOT NULL,       -- the node's time of the answer
    listing      bigint NOT NULL DEFAULT 0,  -- mirror_state.aeo_listing when the row was written
    PRIMARY KEY (member, number),
    FOREIGN KEY (member, number) REFERENCES aeo_authorization
);
-- The lookup tags of the operator and of its aliases; NULL until the feed has sent the row again.
ALTER TABLE aeo_answer ADD COLUMN IF NOT EXISTS tags text[];
CREATE INDEX IF NOT EXISTS aeo_answer_tags ON aeo_answer USING gin (tags);
-- The number of recoveries when the authorization's transitions were read.
ALTER TABLE aeo_answer ADD COLUMN IF NOT EXISTS epoch integer NOT NULL DEFAULT 0;
-- Whether your member withholds the operator's benefits, whatever the status. An earlier database lacks the values, so it
-- drops its cursor, and the feed lists every authorization again.
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'aeo_answer'::regclass AND attname = 'withheld') THEN
        ALTER TABLE aeo_answer ADD COLUMN withheld boolean;
        UPDATE mirror_state SET aeo_cursor = NULL;
    END IF;
END $$;

-- An earlier database computed the statuses. They serve until the feed has replaced them.
DO $$ BEGIN
    IF to_regclass('aeo_standing') IS NOT NULL AND NOT EXISTS (SELECT FROM aeo_answer) THEN
        INSERT INTO aeo_answer (member, number, types, roles, consent, valid_from, valid_until, standing, since, as_of)
        SELECT member, number, types, roles, consent, valid_from, valid_until, standing, since, now() FROM aeo_standing;
    END IF;
END $$;

-- The status of every authorization. A valid one lapses if the node has not answered since its last day ended
-- ('expired'), or since the time of a scheduled change ('unknown').
CREATE OR REPLACE VIEW aeo_standing AS
SELECT
    a.member,
    a.number,
    a.operator,
    a.identifier_scheme,
    a.identifier,
    n.types,
    n.roles,
    n.consent,
    n.valid_from,
    n.valid_until,
    coalesce(lapse.standing, n.standing) AS standing,
    coalesce(lapse.since, n.since) AS since,
    a.recorded_at,
    a.height,
    n.eligible AND lapse.standing IS NULL AS eligible,
    coalesce(lapse.standing, n.reason) AS reason,
    CASE WHEN lapse.standing IS NULL THEN n.arrangements ELSE '[]' END AS arrangements,
    n.tags,
    n.withheld
FROM aeo_authorization a
JOIN aeo_answer n USING (member, number)
LEFT JOIN LATERAL (
    SELECT due.standing, due.since
    FROM (
        SELECT 'unknown' AS standing, t.effective_at AS since FROM aeo_transition t
        WHERE t.member = a.member AND t.number = a.number
            -- An answer is never older than its last transition, although its page's time can be.
            AND t.effective_at > greatest(n.as_of, a.recorded_at, (SELECT aeo_as_of FROM mirror_state))
        UNION ALL
        SELECT 'expired', (n.valid_until + 1)::timestamp AT TIME ZONE 'UTC'
    ) due
    WHERE n.standing = 'valid' AND due.since <= now()
    -- A scheduled change can be a renewal, so 'unknown' goes first.
    ORDER BY due.standing DESC, due.since LIMIT 1
) lapse ON true;

-- Valid authorizations. Benefits are due only where `eligible` is true, and for the types and roles in `arrangements`.
CREATE OR REPLACE VIEW aeo_in_force AS
SELECT
    member, number, operator, identifier_scheme, identifier, types, roles, consent,
    valid_from, valid_until, since, eligible, reason, arrangements, tags
FROM aeo_standing
WHERE standing = 'valid';

-- The authorizations that decide about an identifier, from its `lookups` of /v1/aeo/tags. This is the function of
-- docs/integrating/FEED.md. If it returns no row, ask the node.
CREATE OR REPLACE FUNCTION aeo_lookup(own text[], head_office text[]) RETURNS SETOF aeo_standing
LANGUAGE sql STABLE AS $$
    WITH found AS (
        SELECT s, tags && own AS is_own FROM aeo_standing s WHERE tags && (own || head_office)
    ), excluded AS (
        -- A head office covers a branch neither in a site's role, nor in the branch's own roles.
        SELECT ARRAY[
            'warehouse-keeper', 'port-operator', 'airport-operator', 'terminal-operator', 'bonded-premises', 'industrial-park'
        ] || ARRAY(
            SELECT unnest((s).roles) FROM found WHERE is_own AND (s).standing IN ('valid', 'suspended', 'unknown')
        ) AS roles
    ), reduced AS (
        SELECT s, (
            SELECT coalesce(jsonb_agg(jsonb_set(arrangement, '{roles}', (arrangement -> 'roles') - excluded.roles)), '[]')
            FROM jsonb_array_elements((s).arrangements) AS arrangement
            WHERE (arrangement -> 'roles') - excluded.roles <> '[]'
        ) AS arrangements
        FROM found, excluded
        WHERE NOT is_own AND NOT (s).roles <@ excluded.roles
            AND NOT EXISTS (SELECT FROM found WHERE is_own AND (s).withheld IS NULL)
    ), chosen AS (
        SELECT s FROM found WHERE is_own
        UNION ALL
        SELECT jsonb_populate_record(s, CASE
            WHEN (s).eligible AND arrangements = '[]' THEN '{"eligible": false, "reason": "role-not-held", "arrangements": []}'
            WHEN (s).eligible THEN jsonb_build_object('arrangements', arrangements)
            ELSE '{}'
        END) FROM reduced
    )
    SELECT (s).* FROM chosen WHERE (SELECT count(DISTINCT (s).withheld IS TRUE) FROM found) = 1
$$;

-- Control results of the own administration, and those that partners share: one row per record, as its
-- newest version. A record disappears when the node no longer has its document.
CREATE TABLE IF NOT EXISTS control_result (
    member      text NOT NULL,        -- whose word it is
    record      text NOT NULL,
    version     integer NOT NULL,
    transaction text NOT NULL,        -- that put this version on the ledger
    commitment  text NOT NULL,        -- of the document
    recorded_at timestamptz NOT NULL, -- ledger time of that
    withdrawn   text,                 -- why it no longer counts
    partial     boolean NOT NULL,     -- its owner shares only some fields
    finding     text NOT NULL,        -- not-verified: nobody looked at the goods
    categories  text[] NOT NULL,      -- of what was irregular
    identifiers text[] NOT NULL,      -- of the consignment: container CSQU3054383
    document    jsonb NOT NULL,       -- docs/using/RECORDS.md; decimals are text
    PRIMARY KEY (member, record)
);
ALTER TABLE control_result
    ADD COLUMN IF NOT EXISTS agreements        text[],      -- in force; NULL for an own result
    ADD COLUMN IF NOT EXISTS purposes          text[],      -- of these agreements; NULL for an own result
    ADD COLUMN IF NOT EXISTS keep_until        timestamptz, -- end of the retention period; NULL: no limit
    ADD COLUMN IF NOT EXISTS digest            text,        -- the feed's, of document
    ADD COLUMN IF NOT EXISTS training_digest   text,        -- NULL: not shared for training
    ADD COLUMN IF NOT EXISTS training_document jsonb,       -- the fields shared for training, unless they equal document
    ADD COLUMN IF NOT EXISTS training_until    timestamptz,
    ADD COLUMN IF NOT EXISTS listing           bigint NOT NULL DEFAULT 0; -- mirror_state.results_listing
CREATE INDEX IF NOT EXISTS control_result_identifiers ON control_result USING gin (identifiers);

-- Returns the key under which match_keys lists a value: match_key('plate', 'sba-1234') is 'plate SBA1234'. Stored
-- values and queries pass through this one function, which drops accents, case, spaces and punctuation. It validates
-- nothing, and knows no legal forms: those rules belong to the node.
CREATE OR REPLACE FUNCTION match_key(kind text, value text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT regexp_replace(kind || ' ' || upper(compact), '^vessel IMO(?=[0-9]+$)', 'vessel ')
    FROM regexp_replace(
        regexp_replace(normalize(value, NFKD), CASE kind WHEN 'vessel' THEN '^\W*m\W*[vtn]\W+' ELSE '^$' END, '', 'i'),
        '[\u0001-\u002f\u003a-\u0040\u005b-\u0060\u007b-\u00bf\u0300-\u036f\u2000-\u206f\u2212]', '', 'g'
    ) AS compact
$$;

-- Returns the keys of a document's vehicles, vessels, seals, transport documents and named firms. The paths skip
-- the entries and fields that an agreement withholds. The function keeps its search path, which pg_restore clears.
CREATE OR REPLACE FUNCTION match_keys_of(document jsonb) RETURNS text[]
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE SET search_path FROM CURRENT AS $$
    SELECT coalesce(array_agg(DISTINCT match_key(kind, value #>> '{}')), '{}')
    FROM (VALUES
        ('plate', '$.vehicles[*].plate'),
        ('vessel', '$.vessels[*].imo'),
        ('vessel', '$.vessels[*].name'),
        ('seal', '$.seal_numbers[*]'),
        ('transport-document', '$.transport_documents[*].number'),
        ('name', '$.named_operators[*].name')
    ) AS field (kind, path), jsonb_path_query(document, path::jsonpath) AS value
    WHERE jsonb_typeof(value) = 'string'
$$;

-- A generated column follows every change of the document, and an upgrade fills it without reading from the node.
-- These keys stay out of identifiers, because an equal vessel or name does not mean the same consignment.
ALTER TABLE control_result
    ADD COLUMN IF NOT EXISTS match_keys text[] NOT NULL GENERATED ALWAYS AS (match_keys_of(document)) STORED;
CREATE INDEX IF NOT EXISTS control_result_match_keys ON control_result USING gin (match_keys);
CREATE INDEX IF NOT EXISTS control_result_keep_until ON control_result (keep_until) WHERE keep_until IS NOT NULL;

-- The rows from which the node trains a risk model: one for each declared line of a result that has a label, or
-- one without line columns if the result has no lines.
CREATE OR REPLACE VIEW control_result_line AS
SELECT
    r.member,
    r.record,
    r.version,
    r.transaction,
    (d.document ->> 'controlled')::timestamptz AS controlled_at,
    d.document #>> '{selection,reason}' AS selection,
    r.finding,
    r.categories,
    d.document #>> '{route,departure}' AS departure,
    (l.line ->> 'line')::integer AS line,
    d.document ->> 'hs_edition' AS hs_edition,
    l.line ->> 'hs' AS hs,
    l.line ->> 'origin' AS origin,
    (l.line ->> 'net_mass')::numeric AS net_mass,
    (l.line #>> '{value,amount}')::numeric AS value,
    l.line #>> '{value,currency}' AS currency
FROM control_result r
CROSS JOIN LATERAL (SELECT coalesce(r.training_document, r.document) AS document) d
LEFT JOIN LATERAL jsonb_array_elements(d.document -> 'lines') AS l (line) ON true
WHERE r.training_digest IS NOT NULL AND r.finding <> 'not-verified'
    AND coalesce(least(r.training_until, r.keep_until) > now(), true);
