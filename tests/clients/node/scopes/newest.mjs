// All tests of client.scope. They share one table, so they run in one process, one after another.
import './oldest.mjs';
import './newest-orms.mjs';
import './nestjs.mjs';
import './fastify.mjs';
import './differential.mjs';
import {testNewestHooks} from './tenants.mjs';

testNewestHooks();
