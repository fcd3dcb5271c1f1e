import type { Sequelize } from '../integrations/pools/sequelize.js';
export declare function patchSequelize(sequelize: Sequelize): void;
