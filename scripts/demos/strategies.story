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

# Each of the three rates all 17 photos, one change for each. The table has what they send to one member.
# op sends each change separately, delta sends the changes of a moment together, and state sends the whole album.
demo > /burst bob carol dave
bob op 17 17
carol delta 17
dave state 17
