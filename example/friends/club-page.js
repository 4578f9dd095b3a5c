/**
 * The part of the page that only a club has: joining, the invitation, the avatar, and a person's other devices.
 */
import { $, element, show } from './dom.js'

/**
 * Returns a function that draws this part. `attempt` and `action` are those of page.js.
 *
 * @param {import('pull-gossip/club').Club} club
 */
export function clubPage(club, { attempt, action }) {
  const backedUp = `backed up ${club.identity}`
  let isBackupPutOff = false
  document.body.classList.add('club')
  $('add').hidden = true // All members see each other.
  $('exportable').hidden = !club.canExport
  $('unexportable').hidden = club.canExport
  $('devices').open = localStorage.getItem(backedUp) === null

  onSubmit(
    $('join'),
    attempt(async (name) => {
      await club.join(name)
      void navigator.storage?.persist?.() // A browser that may delete the storage would delete the key with it.
    })
  )
  for (const form of [$('paste'), $('paste-later')]) onSubmit(form, attempt((link) => club.openLink(link)))
  for (const input of [$('welcome-file'), $('account-file')]) onFile(input, attempt((file) => club.openAccountFile(file)))
  onFile($('avatar-file'), action((app, file) => app.setAvatar(file)))
  $('save-account').onclick = $('backup-now').onclick = attempt(() => {
    club.saveAccount()
    localStorage.setItem(backedUp, 'true')
  })
  $('backup-later').onclick = attempt(() => isBackupPutOff = true)
  $('link-device').onclick = action(async () => {
    if (club.value.status.startsWith('offline'))
      throw new Error('A link needs a connection to the club. A file works offline too.')
    $('device-link').textContent = await club.deviceLink()
    $('device').hidden = false
  })
  for (const button of document.querySelectorAll('[data-copy]')) button.addEventListener('click', attempt(() => copy(button)))
  void listOtherAccounts(club, attempt)

  return function draw() {
    const { store, status, hasInvitation, invitationLink } = club.value
    show($('invitation'), [new Text(invitationLink ?? '')])
    $('invite').hidden = invitationLink === null
    $('welcome').hidden = status !== 'new' && status !== 'uninvited'
    $('newcomer').hidden = status !== 'new'
    $('join').hidden = !hasInvitation
    $('uninvited').hidden = hasInvitation
    const isMember = store !== null && status !== 'removed' && status !== 'uninvited'
    $('backup').hidden = !isMember || !club.canExport || isBackupPutOff || localStorage.getItem(backedUp) !== null
  }
}

/** Calls `use` with the form's text, and empties the form unless that fails. */
function onSubmit(form, use) {
  form.onsubmit = async (event) => {
    event.preventDefault()
    if (form.ariaBusy === 'true') return
    form.ariaBusy = 'true'
    await use(form.elements.text.value).finally(() => form.ariaBusy = null)
    form.reset()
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

/** @param {import('pull-gossip/club').Club} club */
async function listOtherAccounts(club, attempt) {
  for (const identity of await club.otherAccounts()) {
    const onclick = attempt(() => club.switchAccount(identity))
    // After an account is deleted, the page asks who its user is.
    for (const list of [$('former'), $('welcome-former')]) {
      list.append(element('button', { onclick }, `Switch to ${identity.slice(0, 9)}`))
      list.hidden = false
    }
  }
}
