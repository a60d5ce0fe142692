# Add wins: Alice removes a photo while Bob, who is offline, adds it again.

alice > /createAlbum trip
alice > /addImage cat.jpg
alice > /addUser bob
bob > /enterAlbum trip

# The partition. Neither of them learns what the other does.
bob > /offline
alice > /removeImage cat.jpg
alice > /getImages
! cat.jpg
bob > /addImage cat.jpg
bob > /online
alice sees: bob added cat.jpg

# Each addition has an id of its own, a dot. Alice has removed only the dot that she had seen, so Bob's stays.
alice > /why cat.jpg
cat.jpg is in trip
alice > /getOrSet cat.jpg
1 element of cat.jpg

# The history forks where the two changes were concurrent. Neither vector clock contains the other change.
alice > /log --graph
├─╯
