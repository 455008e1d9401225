// Makes one call for each line of its input, and prints "= " and the answer. The test is zeebe.rs.
import { createInterface } from 'node:readline'
import { Camunda8 } from '@camunda8/sdk'

const settings = { ZEEBE_GRPC_ADDRESS: `grpc://${process.argv[2]}`, CAMUNDA_AUTH_STRATEGY: 'NONE' } as const
const client = new Camunda8(settings).getZeebeGrpcApiClient()

async function taskHandler(job: any) {
  await client.updateJobTimeout({ jobKey: job.key, timeout: 4000 })
  const { n } = job.variables
  if (n == 0) return job.error('SOLD_OUT')
  return n < 0 ? job.fail('negative') : job.complete({ total: `${2 * n} ${job.customHeaders.unit}` })
}

async function call(verb: string, a: string, b = '{}') {
  const variables = JSON.parse(b)
  switch (verb) {
    case 'topology': return (await client.topology()).clusterSize
    case 'deploy': return (await client.deployResource({ processFilename: a })).deployments.length
    case 'start': return (await client.createProcessInstance({ bpmnProcessId: a, variables })).processInstanceKey
    case 'result': return (await client.createProcessInstanceWithResult({ bpmnProcessId: a, variables, requestTimeout: 8000 })).variables.total
    case 'decide': return (await client.evaluateDecision({ decisionId: a, variables })).decisionOutput
    case 'cancel': await client.cancelProcessInstance(a); break
    case 'publish': await client.publishMessage({ name: 'paid', correlationKey: a, messageId: a, variables, timeToLive: 60000 }); break
    case 'signal': await client.broadcastSignal({ signalName: a }); break
    case 'set': await client.setVariables({ elementInstanceKey: a, variables, local: false }); break
    case 'retries': await client.updateJobRetries({ jobKey: a, retries: 1 }); break
    case 'resolve': await client.resolveIncident({ incidentKey: a })
  }
  return 'ok'
}

async function main() {
  client.createWorker({ taskType: 'polled', timeout: 3000, taskHandler })
  await client.streamJobs({ type: 'streamed', worker: 'node', timeout: 3000, tenantIds: ['<default>'], taskHandler })
  for await (const line of createInterface({ input: process.stdin })) {
    const [verb, a, b] = line.split(' ')
    console.log(`= ${await call(verb, a, b).catch((error) => `status ${error.code ?? error}`)}`)
  }
  process.exit()
}

main()
