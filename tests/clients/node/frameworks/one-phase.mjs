// One-phase commit under each framework.
import {testOnePhase} from '../system/one-phase-scenarios.mjs';
import {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} from './models.mjs';

for (const create of [withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) {
  testOnePhase(create.name, (url) => create(true, url));
}
