// An OpenID provider for the shop to sign customers and staff in with. Whoever types a name and any password there is that person.
//
//   PORT CLIENT_ID CLIENT_SECRET REDIRECT_URI...

import Provider from 'oidc-provider';

const [port, id, secret, ...back] = process.argv.slice(2);
const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ client_id: id, client_secret: secret, redirect_uris: back }],
  claims: { email: ['email'] },
  // The email address is in the ID token, as with most providers.
  conformIdTokenClaims: false,
  findAccount: (_, name) => ({ accountId: name, claims: () => ({ sub: name, email: `${name}@example.com` }) }),
});
provider.listen(Number(port), '127.0.0.1');
