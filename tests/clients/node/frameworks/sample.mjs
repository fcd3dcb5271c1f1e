// The part of all.mjs that CI runs with the newest versions. The default tier runs ../system/all.mjs.
import '../system/guards.mjs';
import './orms.mjs';
import './express.mjs';
import './manual.mjs';
import '../system/frozen-leader.mjs';
