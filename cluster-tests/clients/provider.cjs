// A real provider of OpenID Connect, on the port of its argument. It has a new key at each start.
// Its client `erp` is a system, and `console` signs browsers in. /forge makes the tokens that it never would.
const crypto = require('node:crypto')
const port = process.argv[2], issuer = `http://127.0.0.1:${port}`, kid = crypto.randomUUID()
const [own, other] = [0, 1].map(() => crypto.generateKeyPairSync('rsa', { modulusLength: 2048 }))

function forge({ alg = 'RS256', key, exp = 600, nbf = 0, ...claims }) {
  const now = Math.floor(Date.now() / 1000)
  const parts = [{ alg, kid }, { iss: issuer, aud: 'quorate', sub: 'boss', exp: now + +exp, nbf: now + +nbf, ...claims }]
  const text = parts.map(it => Buffer.from(JSON.stringify(it)).toString('base64url')).join('.')
  const signature = alg === 'none' ? ''
    : alg === 'HS256' ? crypto.createHmac('sha256', own.publicKey.export({ type: 'spki', format: 'pem' })).update(text).digest()
    : crypto.sign(`sha${alg.slice(2)}`, Buffer.from(text), (key ? other : own).privateKey)
  return `${text}.${signature.toString('base64url')}`
}

import(require.resolve('oidc-provider')).then(({ default: Provider }) => {
  const provider = new Provider(issuer, {
    jwks: { keys: [{ ...own.privateKey.export({ format: 'jwk' }), kid }] },
    clients: [
      { client_id: 'erp', client_secret: 'known-to-erp', grant_types: ['client_credentials'], response_types: [] },
      { client_id: 'console', client_secret: 'CANARY-of-the-console', redirect_uris: ['https://console.test/auth/callback'] },
    ],
    claims: { openid: ['sub'], profile: ['groups'] },
    conformIdTokenClaims: false,
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, groups: ['managers', 'admin'] }) }),
    pkce: { required: () => true },
    features: {
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: (_, client) => client.clientId === 'erp' ? 'urn:quorate' : undefined,
        getResourceServerInfo: () => ({ scope: '', audience: 'quorate', accessTokenFormat: 'jwt' }),
      },
    },
  })
  provider.use((context, next) => context.path === '/forge' ? (context.body = forge(context.query)) : next())
  provider.listen(port, '127.0.0.1')
})
