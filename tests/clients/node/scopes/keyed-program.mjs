// A service without a name or safeguards. Prints the result of one keyed join: ASSENT is the client's module.
const {Client} = await import(process.env.ASSENT);

const client = new Client(JSON.parse(process.env.OPTIONS));
const work = () => process.env.REPLY;
console.log(await client.join(process.env.CONTEXT, work, {key: 'order-7'}).catch(({code}) => code));
await client.close();
