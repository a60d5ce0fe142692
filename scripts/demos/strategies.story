# Three ways to send a change, in one album. All of them converge, but they cost different numbers of bytes.

bob > /strategy op
carol > /strategy delta
dave > /strategy state

alice > /createAlbum costs
alice > /addImage samples
alice > /addUser bob
alice > /addUser carol
alice > /addUser dave
bob > /enterAlbum costs
carol > /enterAlbum costs
dave > /enterAlbum costs

# Each of the three rates one photo. The end of the line `sent` says what an edit costs with their strategy.
# op sends each change by itself.
bob > /rateImage casa-mila.webp 5
bob > /net
strategy op
1 written here

# delta sends the changes of a moment together, which pays off when there are many.
carol > /rateImage casa-mila.webp 4
carol > /net
strategy delta
1 written here

# state sends the whole album after each change.
dave > /rateImage casa-mila.webp 3
dave > /net
strategy state
1 written here

# A peer can also work out what each strategy would send to a member who is behind.
alice > /getOrSet --limit 3
what each strategy would send
op 1 msg ... B
state 1 msg ... kB
