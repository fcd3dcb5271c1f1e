// The tests share one table, so they run in one process, one after another.
import '../system/all.mjs';
import '../system/applications.mjs';
import './orms.mjs';
import './hooks.mjs';
import './applications.mjs';
import './replicas.mjs';
import './first-use.mjs';
import './one-phase.mjs';
import './isolation.mjs';
import './express.mjs';
import './unread.mjs';
import './manual.mjs';
import '../system/frozen-leader.mjs';
