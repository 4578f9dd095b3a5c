# Charges, counts and events through the HTTP API of a host. Start the host first:
#
#     pull-gossip host --host alpha --journal data/alpha --http 127.0.0.1:8080 --http-write
#
# The functions retry after a timeout. Their idempotency keys ensure that a retry at the same host
# does not count or charge twice.
#
# - To receive events, call `follow` with the path `/bus?names=order.*`. Save `last` together with
#   the result of each event, and pass it to `follow` after a restart. If events were lost in
#   between, you get an event `skipped` or `gap`.
# - If you run several hosts, add `'peers': 1` to the request in `top_up`, so that a payment
#   survives the loss of one machine.
# - If this process is killed, it loses the counts that it had not yet passed to `count`.

import http.client, json, time
from urllib.parse import quote, urlencode

def ask(method, path, body=None):
    """Retries until the host answers. So a write needs `once` or a position."""
    for attempt in range(20):
        host = http.client.HTTPConnection('127.0.0.1', 8080, timeout=5)
        try:
            host.request(method, path, body and json.dumps(body), {'content-type': 'application/json'})
            response = host.getresponse()
            answer = json.load(response)
            if response.status == 200: return answer
            if response.status < 500: raise ValueError(answer['message'])
        except (OSError, http.client.HTTPException): pass
        finally: host.close()
        time.sleep(0.5)
    raise TimeoutError('the host does not answer')

def top_up(who, cents, payment):
    """Grants a payment once."""
    ask('POST', '/budgets/' + quote(who, safe=''), {'grant': cents, 'once': 'payments/' + payment})

def charge(who, cents, call):
    """Charges a call once, and returns whether it is paid."""
    return ask('POST', '/budgets/' + quote(who, safe=''), {'spend': cents, 'waitMs': 1000, 'once': 'charges/' + call})['spent']

def count(process, calls):
    """Adds a batch of counts once. Call it from one thread."""
    before = ask('GET', '/registers/' + quote(process, safe=''))['value']
    ask('POST', '/batch', {'counts': list(calls.items()), 'position': {'name': process, 'before': before, 'after': (before or 0) + 1}})

def report(prefix):
    """Returns the counts under a prefix."""
    counts, last = {}, ''
    while True:
        part = ask('GET', '/names?' + urlencode({'prefix': prefix, 'kind': 'counter', 'after': last, 'limit': 500}))
        if not part['coherent']: raise ValueError('a host is away, and may have counted more')
        for row in part['rows']:
            last = row['name']
            counts[last[len(prefix):]] = int(row['value'])
        if not part['rows']: return counts

def emit(event, args, order):
    """Emits an event once."""
    ask('POST', '/bus/' + quote(event, safe=''), {'args': args, 'once': 'emitted/' + order})

def follow(path, last=None):
    """Yields (id, event, data) after the id `last`, and resumes after a cut."""
    while True:
        host = http.client.HTTPConnection('127.0.0.1', 8080, timeout=45)
        try:
            host.request('GET', path, headers={'last-event-id': last} if last else {})
            response = host.getresponse()
            if 400 <= response.status < 500: raise ValueError(json.load(response)['message'])
            for line in response:
                field, _, value = line.decode().rstrip().partition(': ')
                if field == 'id': last = value
                if field == 'event': event = value
                if field == 'data': yield last, event, json.loads(value)
        except (OSError, http.client.HTTPException): pass
        finally: host.close()
        time.sleep(0.5)

top_up('ann', 500, 'pay_1')
top_up('ann', 500, 'pay_1')
print(charge('ann', 300, 'call_1'), charge('ann', 300, 'call_1'), charge('ann', 300, 'call_2')) # prints: True True False
count('api-1', {'calls/2030-01/ann': 7, 'calls/2030-01/Zoë': 2})
count('api-1', {'calls/2030-01/ann': 1})
print(report('calls/2030-01/')) # prints: {'Zoë': 2, 'ann': 8}
emit('order.paid', [{'order': 17, 'cents': 500}], '17')
for last, event, data in follow('/events?names=calls/*&old=1'):
    if event == 'change': print(data['name'], data['value']) # prints: calls/2030-01/Zoë 2
    if event == 'change': break
