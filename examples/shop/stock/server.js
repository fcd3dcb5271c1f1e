// The stock service. POST /reservations takes goods from stock inside the caller's transaction.
'use strict';
const {Client} = require('assent');
const express = require('express');
const {DataTypes, Sequelize} = require('sequelize');

const {STOCK_URL, STOCK_RESOURCE = 'stock', PORT = 8001} = process.env;
if (!STOCK_URL) throw new Error('set STOCK_URL, such as mysql://app@127.0.0.1/stock');

const client = new Client();  // Reads ASSENT_COORDINATORS and ASSENT_AGENTS.
const database = client.attach(STOCK_RESOURCE, new Sequelize(STOCK_URL, {
  define: {timestamps: false, underscored: true}, logging: false, pool: {max: 16},
}));

const Product = database.define('product', {
  sku: {type: DataTypes.STRING(64), primaryKey: true},
  price: {type: DataTypes.INTEGER, allowNull: false},  // In cents.
  available: {type: DataTypes.INTEGER, allowNull: false},
});
const Reservation = database.define('reservation', {
  orderKey: DataTypes.STRING(64),
  sku: DataTypes.STRING(64),
  quantity: DataTypes.INTEGER,
});

async function reserve(request, response) {
  const {orderKey, sku, quantity} = request.body ?? {};
  if (typeof orderKey !== 'string' || typeof sku !== 'string' || !Number.isInteger(quantity) || quantity < 1) {
    response.status(400).json({code: 'INVALID', message: 'send orderKey, sku and a positive integer quantity'});
    return;
  }
  // Ordinary Sequelize code. Inside a join, this local transaction becomes a savepoint.
  const reserved = await database.transaction(async (transaction) => {
    const product = await Product.findByPk(sku, {transaction, lock: true});
    if (!product || product.available < quantity) return null;
    await product.decrement({available: quantity}, {transaction});
    const {id} = await Reservation.create({orderKey, sku, quantity}, {transaction});
    return {id, total: product.price * quantity};
  });
  if (reserved) response.status(201).json(reserved);
  else response.status(409).json({code: 'OUT_OF_STOCK'});
}

const app = express();
app.use(express.json());
app.use(client.middleware());  // Joins the transaction, and replays the response to a retry.
app.post('/reservations', reserve);

database.sync().then(() => {
  const server = app.listen(PORT, '127.0.0.1', (error) => {
    if (error) throw error;
    console.log(`Listening at: http://127.0.0.1:${server.address().port}`);
  });
});
