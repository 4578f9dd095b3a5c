/**
 * The part of the page that only a club has: the invitation, the avatar, and a person's other devices.
 */
import { canExport, formerKeys, identityOfKeys } from './club/page/keys.js'
import { $, element, show } from './dom.js'

/** `action` is that of page.js. Returns a function that draws this part. */
export function clubPage(club, action) {
  const { account, membership } = club
  document.body.classList.add('club')
  $('exportable').hidden = !canExport(account.keys)
  $('unexportable').hidden = canExport(account.keys)
  $('devices').open = localStorage.getItem(`backed up ${club.identity}`) === null

  onFile($('avatar-file'), action((app, file) => app.setAvatar(file)))
  onFile($('account-file'), action((_, file) => club.openAccountFile(file)))
  $('save-account').onclick = action(() => {
    club.saveAccount()
    localStorage.setItem(`backed up ${club.identity}`, 'true')
  })
  $('link-device').onclick = action(async () => {
    if (!account.tab.status.value.connected) throw new Error('A link needs a connection to the club. A file works offline too.')
    $('device-link').textContent = await club.deviceLink()
    $('device').hidden = false
  })
  for (const button of document.querySelectorAll('[data-copy]')) button.onclick = action(() => copy(button))
  void listFormerAccounts(club, action)

  return function draw() {
    show($('invitation'), [new Text(membership.invitationLink ?? '')])
    $('invite').hidden = membership.invitationLink === null
    $('uninvited').hidden = membership.refusal?.status !== 403
  }
}

function onFile(input, use) {
  input.onchange = () => {
    const [file] = input.files
    input.value = '' // Otherwise the same file could not be chosen again.
    if (file !== undefined) void use(file)
  }
}

async function copy(button) {
  await navigator.clipboard.writeText($(button.dataset.copy).textContent)
  button.textContent = 'Copied'
  setTimeout(() => button.textContent = 'Copy', 2000)
}

async function listFormerAccounts(club, action) {
  for (const keys of await formerKeys(club.account.user)) {
    const identity = await identityOfKeys(keys)
    const onclick = action(() => club.switchAccount(keys))
    $('former').append(element('button', { onclick }, `Switch to ${identity.slice(0, 9)}`))
    $('former').hidden = false
  }
}
