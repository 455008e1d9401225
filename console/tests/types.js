// Writes the types of the API from the OpenAPI document of the program. `tsc` then holds the pages against them.

import { writeFileSync } from 'node:fs';
import openapiTS, { astToString } from 'openapi-typescript';
import { cluster, end } from './world.js';

const [server] = await cluster(1);
const types = await openapiTS(await server.get('/v1/openapi.json'), { emptyObjectsUnknown: true });
writeFileSync(new URL('../src/api/schema.d.ts', import.meta.url), astToString(types));
await end();
