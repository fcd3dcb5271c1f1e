// The tests share one table, so they run in one process, one after another.
import './guards.mjs';
import './features.mjs';
import './joins.mjs';
