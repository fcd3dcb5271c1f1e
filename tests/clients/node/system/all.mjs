// The tests share one table, so they run in one process, one after another.
import './guards.mjs';
import './features.mjs';
import './joins.mjs';
import './first-use.mjs';
import './costs.mjs';
import './standby.mjs';
import './one-phase.mjs';
import './batch.mjs';
import './hygiene.mjs';
import './checkouts.mjs';
import './isolation.mjs';
import './tls.mjs';
import './renewal.mjs';
