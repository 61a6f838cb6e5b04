# The sample's web application counts visits in PostgreSQL.
use strict;
use warnings;
use IO::Socket::INET;

my $greeting = 'Hello';

sub answer {
    my ($request) = @_;
    return ('200 OK', 'ok') if $request =~ m{^GET /healthz };
    my ($address) = $request =~ /^X-Forwarded-For: ([0-9a-f.:]+)/mi;
    my ($visits) = `psql -qAtc 'insert into visits values (now()); select count(*) from visits'` =~ /(\d+)/;
    return ('503 Service Unavailable', 'The database does not answer.') unless $visits;
    return ('200 OK', "$greeting, " . ($address // 'neighbour') . ". This is visit $visits.");
}

$SIG{CHLD} = 'IGNORE';
$SIG{TERM} = $SIG{INT} = sub { exit };
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 128, ReuseAddr => 1) or die "cannot listen: $!";
while (1) {
    my $client = $server->accept or next;
    next if fork // 1;
    alarm 10;
    my $request = do { local $/ = "\r\n\r\n"; <$client> } or exit;
    my ($status, $text) = answer($request);
    print $client "HTTP/1.1 $status\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n$text\n";
    exit;
}
